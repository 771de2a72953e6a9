// The dialogs that change volumes and snapshots.
import { h } from "preact";
import { nameOrCount, submitEach } from "../components/batch.js";
import { showForm, showResult } from "../components/dialog.js";
import { Command } from "../components/field.js";
import { quotaField, quotaWarning } from "../components/quota.js";
import { call } from "../lib/api.js";
import { cluster } from "../lib/cluster.js";
import { parseSize, plural, size, utcTime } from "../lib/format.js";
import { navigate, route } from "../lib/router.js";
import { parseRoot, ROOT_FIELDS } from "./root-directory.js";
import { describeSchedule, keepsFewer, parseSchedule, scheduleFields } from "./schedule.js";

/** @typedef {import("../lib/api.js").Message} Message */

const NAME_FIELD = { name: "name", label: "Name", required: true };
const FSYNC = "DURABILITY_FSYNC";
const CLOSE = "DURABILITY_CLOSE";
const STRICT = "SHARING_STRICT";
const DELEGATED = "SHARING_DELEGATED";
const UPDATE_BY_ID_LEVEL = 11;

/** @param {Message} shown */
export async function requireSameVolume({ name, id }) {
  if ((await call("Volumes/GetVolume", { name })).volume.id !== id) {
    throw new Error(`Another volume has taken the name ${name}.`);
  }
}

/**
 * @param {Message} volume as it was shown
 * @param {Message} changes
 */
async function update({ name, id }, changes) {
  const hasIds = cluster.value.overview.status.featureLevel >= UPDATE_BY_ID_LEVEL;
  if (!hasIds) {
    await requireSameVolume({ name, id });
  }
  await call("Volumes/UpdateVolume", { name, id: hasIds ? id : undefined, ...changes });
}

/** @param {{shared: boolean, sharing: string, durability: string}} settings */
function settingsFields({ shared, sharing, durability }) {
  return [
    {
      name: "shared",
      type: "checkbox",
      label: "Shared",
      defaultChecked: shared,
      hint: "Several servers can mount it at once. Leave this off for a database.",
    },
    {
      name: "sharing",
      type: "select",
      label: "Sharing mode",
      value: sharing,
      options: [
        [DELEGATED, "Delegated, fast for files that one server uses"],
        [STRICT, "Strict, the cluster decides every change"],
      ],
      hint: "Applies only to a shared volume.",
    },
    {
      name: "durability",
      type: "select",
      label: "Durability",
      value: durability,
      options: [
        [FSYNC, "On fsync, like a local disk"],
        [CLOSE, "On close, safer but slower"],
      ],
    },
  ];
}

export function createVolume() {
  showForm({
    title: "Create a volume",
    fields: [
      NAME_FIELD,
      quotaField(),
      ...settingsFields({ shared: false, sharing: DELEGATED, durability: FSYNC }),
      scheduleFields(),
      ROOT_FIELDS,
    ],
    warn: ({ quota }) => quotaWarning(quota),
    action: "Create",
    async submit(values) {
      const schedule = parseSchedule(values);
      const root = parseRoot(values);
      const sharing = values.shared && values.sharing === DELEGATED ? DELEGATED : undefined;
      const { volume } = await call("Volumes/CreateVolume", {
        name: values.name.trim(),
        quotaBytes: parseSize(values.quota),
        shared: Boolean(values.shared),
        sharing,
        durability: values.durability === FSYNC ? undefined : values.durability,
        snapshotSchedule: describeSchedule(schedule) ? schedule : undefined,
        root,
      });
      return `Created ${volume.name}.`;
    },
  });
}

/** @param {Message} volume */
export function resizeVolume({ name, id, quotaBytes }) {
  showForm({
    title: `Resize ${name}`,
    fields: [quotaField(quotaBytes)],
    warn: ({ quota }) => quotaWarning(quota),
    action: "Resize",
    async submit({ quota }) {
      await update({ name, id }, { quotaBytes: parseSize(quota) });
      return `Resized ${name}.`;
    },
  });
}

/** @param {Message} volume */
export function configureVolume({ name, id, shared, sharing, durability, holders }) {
  const before = {
    shared,
    sharing: sharing === DELEGATED ? DELEGATED : STRICT,
    durability: durability === FSYNC ? FSYNC : CLOSE,
  };
  const offered = shared ? before.sharing : DELEGATED; // As at its creation.
  showForm({
    title: `Settings of ${name}`,
    text: holders.length > 0 ? "Turning Shared on or off applies only to new mounts." : undefined,
    fields: settingsFields({ ...before, sharing: offered }),
    action: "Save",
    async submit(values) {
      const after = {
        shared: Boolean(values.shared),
        sharing: values.shared || values.sharing !== offered ? values.sharing : before.sharing,
        durability: values.durability,
      };
      const changes = Object.entries(after).filter(([field, value]) => value !== before[field]);
      if (changes.length > 0) {
        await update({ name, id }, Object.fromEntries(changes));
        return `Saved the settings of ${name}.`;
      }
    },
  });
}

/** @param {Message} volume */
export function changeOwner({ name, id, owner }) {
  showForm({
    title: `Owner of ${name}`,
    text: "Containers can use the volumes of the driver's user, which is volumes on a swarm.",
    fields: [{ name: "owner", label: "Owner", value: owner }],
    warn: (values) =>
      values.owner.trim()
        ? undefined
        : "Without an owner, the volume driver and every user with the role unowned-storage may use it.",
    action: "Save",
    async submit(values) {
      await update({ name, id }, { owner: values.owner.trim() });
      return `Changed the owner of ${name}.`;
    },
  });
}

/** @param {Message} volume */
export function showStackLines({ name }) {
  const text = `services:
  app:
    volumes: ["data:/data"]
volumes:
  data: {driver: trivet, name: ${JSON.stringify(name)}}`;
  showResult(`Use ${name} in a stack`, h(Command, { label: "Lines of the stack file", text }));
}

/** @param {Message[]} volumes */
export function scheduleSnapshots(volumes) {
  const names = volumes.map(({ name }) => name);
  const schedules = volumes.map(({ snapshotSchedule }) => snapshotSchedule);
  const areEqual = new Set(schedules.map((each) => describeSchedule(each))).size === 1;
  showForm({
    title: `Snapshot schedule of ${nameOrCount(names, "volume")}`,
    text: areEqual ? undefined : "These volumes have different schedules. This replaces them all.",
    fields: [scheduleFields(areEqual ? schedules[0] : undefined)],
    warn(values) {
      if (schedules.some((before) => keepsFewer(before, parseSchedule(values)))) {
        return "This keeps fewer snapshots than before. The oldest scheduled ones will be deleted.";
      }
    },
    action: "Save",
    async submit(values, task) {
      const snapshotSchedule = parseSchedule(values);
      const spec = { items: volumes, verb: "Saved the schedule of", noun: "volume", nameOf };
      return submitEach(spec, (volume) => update(volume, { snapshotSchedule }))(values, task);
    },
  });
}

/** @param {string} from VOLUME or VOLUME@SNAPSHOT */
export function cloneVolume(from) {
  showForm({
    title: `Clone ${from}`,
    text: "The clone is a new volume. It shares the stored data until either of them changes it.",
    fields: [{ ...NAME_FIELD, label: "Name of the clone" }],
    action: "Clone",
    async submit({ name }) {
      const { volume } = await call("Volumes/CreateVolume", { name: name.trim(), from });
      navigate("volume", { name: volume.name });
      return `Created ${volume.name}.`;
    },
  });
}

const nameOf = ({ name }) => name;

/** @param {Message} volume */
function describe({ name, usedBytes, snapshots, removedMillis }) {
  const kept = snapshots?.count > 0 ? ` and ${plural(snapshots.count, "snapshot")}` : "";
  const deleted = removedMillis > 0 ? `, deleted ${utcTime(removedMillis)}` : "";
  return `${name}: ${size(usedBytes)}${kept}${deleted}`;
}

/** @param {Message[]} volumes */
export function deleteVolumes(volumes) {
  const subject = nameOrCount(volumes.map(nameOf), "volume");
  const remove = ({ name, id }) => call("Volumes/DeleteVolume", { name, id });
  async function deleteOne() {
    const { trashed } = await remove(volumes[0]);
    if (route.value.page !== "volumes") {
      navigate("volumes");
    }
    return trashed ? `Moved ${subject} to the trash.` : `Destroyed ${subject}.`;
  }
  const deleteAll = submitEach({ items: volumes, verb: "Deleted", noun: "volume", nameOf }, remove);
  showForm({
    title: `Delete ${subject}?`,
    text: "A volume moves to the trash with its snapshots. If the trash is turned off, it is destroyed at once.",
    items: volumes.map(describe),
    confirmName: subject,
    action: "Delete",
    submit: volumes.length === 1 ? deleteOne : deleteAll,
  });
}

/** @param {Message[]} trashed */
export function undeleteVolumes(trashed) {
  showForm({
    title: `Undelete ${nameOrCount(trashed.map(nameOf), "volume")}?`,
    text: "Each gets its old name. To choose another, undelete it on its own.",
    items: trashed.map(describe),
    action: "Undelete",
    submit: submitEach(
      { items: trashed, verb: "Undeleted", noun: "volume", nameOf },
      ({ name, id }) => call("Volumes/UndeleteVolume", { name, id }),
    ),
  });
}

/** @param {Message} trashed */
export function undeleteVolume(trashed) {
  const { name, id } = trashed;
  showForm({
    title: `Undelete ${name}`,
    items: [describe(trashed)],
    fields: [{ ...NAME_FIELD, value: name }],
    action: "Undelete",
    async submit(values) {
      const { volume } = await call("Volumes/UndeleteVolume", {
        name,
        id,
        newName: values.name.trim(),
      });
      return `Undeleted ${volume.name}.`;
    },
  });
}

/** @param {Message[]} trashed */
export function purgeVolumes(trashed) {
  const subject = nameOrCount(trashed.map(nameOf), "volume");
  showForm({
    title: `Destroy ${subject}?`,
    text: "This cannot be undone.",
    items: trashed.map(describe),
    confirmName: subject,
    action: "Destroy",
    submit: submitEach(
      { items: trashed, verb: "Destroyed", noun: "volume", nameOf },
      ({ name, id }) => call("Volumes/PurgeTrash", { name, id }),
    ),
  });
}

/** @param {Message[]} shown */
export function createSnapshot(shown) {
  const volumes = shown.map(nameOf);
  const subject = nameOrCount(volumes, "volume");
  const timestamp = new Date().toISOString().slice(0, 19).replace(/[-:]/g, "").replace("T", "-");
  showForm({
    title: `Take a snapshot of ${subject}`,
    text: volumes.length > 1 ? "All are taken at the same instant, or none is." : undefined,
    fields: [{ ...NAME_FIELD, value: `manual-${timestamp}` }],
    action: "Take snapshot",
    async submit({ name }) {
      await Promise.all(shown.map(requireSameVolume));
      await call("VolumeSnapshots/Create", { volumes, name: name.trim() });
      return `Took the snapshot ${name.trim()} of ${subject}.`;
    },
  });
}

/**
 * Names can be used again, so a request also has the id.
 * @param {Message} snapshot
 */
const requestFor = ({ volume, name, volumeId, generation }) => ({
  volume,
  name,
  id: { volumeId, generation },
});

/** @param {Message} snapshot */
export function rollBack(snapshot) {
  const { volume, name } = snapshot;
  showForm({
    title: `Roll ${volume} back to ${name}?`,
    text: "The volume must not be mounted. Its present state is kept as a new snapshot.",
    confirmName: volume,
    action: "Roll back",
    async submit() {
      await call("VolumeSnapshots/Rollback", requestFor(snapshot));
      return `Rolling ${volume} back to ${name}.`;
    },
  });
}

/** @param {Message[]} snapshots of one volume */
export function deleteSnapshots(snapshots) {
  const subject = nameOrCount(snapshots.map(nameOf), "snapshot");
  const fullName = ({ volume, name }) => `${volume}@${name}`;
  const isOne = snapshots.length === 1;
  showForm({
    title: `Delete ${isOne ? fullName(snapshots[0]) : `${subject} of ${snapshots[0].volume}`}?`,
    text: "This cannot be undone.",
    items: isOne ? undefined : snapshots.map(nameOf),
    confirmName: subject,
    action: "Delete",
    submit: submitEach(
      { items: snapshots, verb: "Deleted", noun: "snapshot", nameOf: fullName },
      (snapshot) => call("VolumeSnapshots/Delete", requestFor(snapshot)),
    ),
  });
}
