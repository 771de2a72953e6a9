// The dialogs that change objects, folders and versions.
import { Batch, nameOrCount } from "../components/batch.js";
import { showForm } from "../components/dialog.js";
import { toastError } from "../components/toasts.js";
import { ApiError, call, upload } from "../lib/api.js";
import { plural, utcTime } from "../lib/format.js";
import { navigate } from "../lib/router.js";

/** @typedef {import("../lib/api.js").Message} Message */
/** @typedef {{key: string, versionId?: string, conditions?: Message}} Deletion */
/** @typedef {{key: string, name: string, manifest?: Message, isFolder?: boolean, isDeleted?: boolean}} Entry */

/** Keeps a request small even if its keys are long and need escapes. */
const DELETIONS_PER_CALL = 200;
const MAX_COUNTING_CALLS = 25;
const MAX_CHOICES = 10;
const PAUSE_MILLIS = 1_000;

const CONSEQUENCES = {
  UNVERSIONED: "This cannot be undone.",
  ENABLED: "The bucket keeps versions, so the objects can be restored.",
  SUSPENDED: "Versioning is suspended: what was written without it cannot be restored.",
};

const REPLACED = "It has been replaced or deleted since it was shown, so it was left alone.";

/** @param {Message} manifest */
export const versionIdOf = ({ isVersioned, version }) =>
  isVersioned ? BigInt(version).toString(16).padStart(16, "0") : "null";

/**
 * @param {string} bucket
 * @param {string} key
 * @param {string} [version]
 */
export const downloadLink = (bucket, key, version = "") =>
  `download/object?${new URLSearchParams({ bucket, key, version })}`;

/**
 * A folder is an empty object whose key ends with a slash, as S3 clients make it.
 * @param {string} bucket
 * @param {string} parent
 */
export function createFolder(bucket, parent) {
  showForm({
    title: "Create a folder",
    fields: [{ name: "name", label: "Name", required: true }],
    action: "Create",
    async submit({ name }) {
      const segments = name.split("/").map((segment) => segment.trim());
      const path = segments.filter(Boolean).join("/");
      if (!path || segments.includes(".") || segments.includes("..")) {
        throw new Error("Enter a name such as reports or reports/2026, without . or .. as a part.");
      }
      const key = `${parent}${path}/`;
      const { objects } = await call("Objects/ListObjects", { bucket, prefix: key, limit: 1 });
      if (objects.length > 0) {
        throw new Error(`The folder ${path} exists already.`);
      }
      await upload({ bucket, key }, new Blob(), () => {}, new AbortController().signal);
      navigate("bucket", { name: bucket, folder: key });
      return `Created ${path}.`;
    },
  });
}

/**
 * Shows a form whose promise depends on the bucket's versioning. It reads that now, and again
 * before it acts.
 * @param {string} bucket
 * @param {(versioning: string) => import("../components/dialog.js").FormSpec} specFor
 */
export function showVersioningForm(bucket, specFor) {
  const read = async () => (await call("BucketSettings/GetBucket", { bucket })).bucket.versioning;
  read().then((versioning) => {
    const spec = specFor(versioning);
    async function submit(values, task) {
      if ((await read()) !== versioning) {
        throw new Error("The bucket's versioning has changed, so nothing was done. Start again.");
      }
      return spec.submit(values, task);
    }
    showForm({ ...spec, submit });
  }, toastError);
}

/**
 * Deletes objects, and folders with all that they contain.
 * @param {string} bucket
 * @param {Entry[]} entries
 */
export function deleteEntries(bucket, entries) {
  const subject = nameOrCount(
    entries.map(({ name }) => name),
    "item",
  );
  const hasFolder = entries.some(({ isFolder }) => isFolder);
  showVersioningForm(bucket, (versioning) => ({
    title: `Delete ${subject}?`,
    text: `${hasFolder ? "A folder is deleted with everything in it. " : ""}${CONSEQUENCES[versioning]}`,
    items: entries.length > 1 ? entries.map(({ name }) => name) : undefined,
    fields: [
      versioning !== "UNVERSIONED" && {
        name: "withVersions",
        type: "checkbox",
        label: "Also delete all versions",
        hint: "This frees their space, and cannot be undone.",
      },
    ],
    confirmName: subject,
    action: "Delete",
    async submit({ withVersions }, task) {
      const batch = new Batch("Deleted", withVersions ? "version" : "object", task);
      await batch.forEach(
        entries,
        ({ name }) => name,
        async (entry) => {
          if (entry.isFolder || withVersions) {
            await deleteListed(bucket, entry, Boolean(withVersions), batch);
          } else if (!entry.isDeleted) {
            const precondition = { versionIs: entry.manifest.version };
            await call("Blobs/DeleteBlob", { bucket, key: entry.key, precondition }).catch(
              (error) => {
                throw error.code === "PRECONDITION_FAILED" ? new Error(REPLACED) : error;
              },
            );
            batch.succeed();
          }
        },
      );
      return batch.finish();
    },
  }));
}

/**
 * Brings deleted objects back, also all those below a folder.
 * @param {string} bucket
 * @param {Entry[]} entries
 */
export async function restoreEntries(bucket, entries) {
  const names = entries.map(({ name }) => name);
  const { times, isComplete } = await deletionTimes(bucket, entries);
  const amount = (number) => `${isComplete ? "" : "at least "}${plural(number, "object")}`;
  // The objects of one deletion are close in time, so a pause is where an earlier one ends.
  const choices = times
    .map((millis, index) => [millis, index + 1])
    .filter(([millis, number]) => millis - times[number] >= PAUSE_MILLIS)
    .slice(0, MAX_CHOICES)
    .map(([millis, number]) => [String(millis), `Since ${utcTime(millis)}: ${amount(number)}`]);
  showForm({
    title: `Restore ${nameOrCount(names, "item")}?`,
    text: `This finds ${amount(times.length)} to restore. Each comes back with its newest version. Objects that exist stay as they are.`,
    items: names.length > 1 ? names : undefined,
    fields: [
      choices.length > 0 && {
        name: "since",
        label: "Deleted when",
        type: "select",
        options: [...choices, ["0", `At any time: ${amount(times.length)}`]],
        value: "0",
        hint: "They were deleted at different times.",
      },
    ],
    action: "Restore",
    async submit({ since = "0" }, task) {
      const batch = new Batch("Restored", "object", task);
      await batch.forEach(
        entries,
        ({ name }) => name,
        (entry) => restoreListed(bucket, entry, Number(since), batch),
      );
      return batch.finish();
    },
  });
}

/**
 * When each object that can be restored was deleted, the latest first.
 * @param {string} bucket
 * @param {Entry[]} entries
 */
async function deletionTimes(bucket, entries) {
  const times = [];
  let calls = 0;
  const limit = { mayContinue: () => ++calls < MAX_COUNTING_CALLS };
  for (const entry of entries) {
    for await (const page of deletedIn(bucket, entry, limit)) {
      times.push(...page.map(({ millis }) => millis));
    }
  }
  return { times: times.sort((a, b) => b - a), isComplete: calls < MAX_COUNTING_CALLS };
}

/**
 * By page, the deleted objects that have a version, each with the delete markers above that.
 * @param {string} bucket
 * @param {Entry} entry
 * @param {Pick<Batch, "mayContinue">} batch
 * @returns {AsyncGenerator<{millis: number, markers: Deletion[]}[]>}
 */
async function* deletedIn(bucket, entry, batch) {
  let deleted;
  for await (const objects of pagesOf(bucket, entry, true, batch)) {
    const page = [];
    for (const { key, manifest, isLatest } of objects) {
      if (isLatest) {
        deleted = manifest.isDeleteMarker && {
          millis: Number(manifest.modifiedMillis),
          markers: [],
        };
      }
      if (deleted && manifest.isDeleteMarker) {
        deleted.markers.push({ key, versionId: versionIdOf(manifest) });
      } else if (deleted) {
        page.push(deleted);
        deleted = undefined;
      }
    }
    yield page;
  }
}

/**
 * Removes the delete markers above each key's newest version.
 * @param {string} bucket
 * @param {Entry} entry
 * @param {number} sinceMillis objects that were deleted earlier stay so
 * @param {Batch} batch
 */
async function restoreListed(bucket, entry, sinceMillis, batch) {
  for await (const page of deletedIn(bucket, entry, batch)) {
    const restorable = page
      .filter(({ millis }) => millis >= sinceMillis)
      .map(({ markers }) => markers);
    // The newest marker goes last, and stands for its object in the counts.
    for (const [, ...older] of restorable.filter((each) => each.length > 1)) {
      await call("Objects/Delete", { bucket, objects: older });
    }
    await deleteAll(
      bucket,
      restorable.map(([newest]) => newest),
      batch,
    );
  }
}

/**
 * Deletes a folder's objects, or all versions of them or of one object, a page at a time.
 * @param {string} bucket
 * @param {Entry} entry
 * @param {boolean} withVersions
 * @param {Batch} batch
 */
async function deleteListed(bucket, entry, withVersions, batch) {
  let isFirst = !entry.isFolder;
  for await (const objects of pagesOf(bucket, entry, withVersions, batch)) {
    if (isFirst && objects[0]?.manifest.version !== entry.manifest.version) {
      throw new Error(REPLACED);
    }
    isFirst = false;
    const deletions = objects.map(({ key, manifest }) => ({
      key,
      versionId: withVersions ? versionIdOf(manifest) : "",
    }));
    await deleteAll(bucket, deletions, batch);
  }
}

/**
 * The objects or versions of an entry, for as long as the batch goes on.
 * @param {string} bucket
 * @param {Entry} entry
 * @param {boolean} withVersions
 * @param {Pick<Batch, "mayContinue">} batch
 * @returns {AsyncGenerator<Message[]>}
 */
async function* pagesOf(bucket, { key: prefix, isFolder }, withVersions, batch) {
  const isCovered = (key) => isFolder || key === prefix;
  let page = {};
  do {
    page = await call(withVersions ? "Objects/ListVersions" : "Objects/ListObjects", {
      bucket,
      prefix,
      afterKey: page.nextKey,
      afterId: page.nextId,
      limit: DELETIONS_PER_CALL,
    });
    yield page.objects.filter(({ key }) => isCovered(key));
  } while (page.more && isCovered(page.nextKey) && batch.mayContinue());
}

/**
 * @param {string} bucket
 * @param {Deletion[]} objects
 * @param {Batch} batch
 */
async function deleteAll(bucket, objects, batch) {
  if (objects.length === 0) {
    return;
  }
  const { deleted } = await call("Objects/Delete", { bucket, objects });
  deleted.forEach(({ errorCode, errorMessage }, index) => {
    const { key, versionId } = objects[index];
    if (errorCode) {
      batch.fail(versionId ? `${key} (${versionId})` : key, new ApiError(errorCode, errorMessage));
    } else {
      batch.succeed();
    }
  });
}

/**
 * @param {string} bucket
 * @param {Message[]} versions of one key, as they are listed
 * @param {string} shortName of the object
 */
export function deleteVersions(bucket, versions, shortName) {
  // The id "null" passes to each object that is written while versioning is suspended.
  const objects = versions.map(({ key, manifest }) => ({
    key,
    versionId: versionIdOf(manifest),
    conditions:
      manifest.isVersioned || manifest.isDeleteMarker ? undefined : { versionIs: manifest.version },
  }));
  const hasLatest = versions.some(({ isLatest }) => isLatest);
  showForm({
    title: `Delete ${objects.length === 1 ? "this version" : `${objects.length} versions`} of ${shortName}?`,
    text: `This cannot be undone.${hasLatest ? " The newest version that is left becomes the current one." : ""}`,
    confirmName: shortName,
    action: "Delete",
    async submit(_, task) {
      const batch = new Batch("Deleted", "version", task);
      await deleteAll(bucket, objects, batch);
      return batch.finish();
    },
  });
}

/**
 * Copies an old version over the current one.
 * @param {string} bucket
 * @param {Message} version as it is listed
 * @param {string} shortName of the object
 */
export function restoreVersion(bucket, { key, manifest }, shortName) {
  showVersioningForm(bucket, (versioning) => ({
    title: `Restore this version of ${shortName}?`,
    text: `A copy of it becomes the current version. ${
      versioning === "ENABLED"
        ? "All other versions are kept."
        : "Versioning is suspended, so this destroys the version null, if there is one."
    }`,
    confirmName: versioning === "ENABLED" ? undefined : shortName,
    action: "Restore",
    async submit() {
      const source = { bucket, key, versionId: versionIdOf(manifest) };
      await call("Objects/Copy", { bucket, key, source });
      return `Restored ${shortName}.`;
    },
  }));
}
