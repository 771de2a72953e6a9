// The dialogs that change volumes and snapshots.
import { h } from "preact";
import { nameOrCount, submitEach } from "../components/batch.js";
import { showForm, showResult } from "../components/dialog.js";
import { Command } from "../components/field.js";
import { quotaField, quotaWarning } from "../components/quota.js";
import { call } from "../lib/api.js";
import { parseSize } from "../lib/format.js";
import { navigate, route } from "../lib/router.js";
import { parseRoot, ROOT_FIELDS } from "./root-directory.js";
import { describeSchedule, keepsFewer, parseSchedule, scheduleFields } from "./schedule.js";

/** @typedef {import("../lib/api.js").Message} Message */

const NAME_FIELD = { name: "name", label: "Name", required: true };
const FSYNC = "DURABILITY_FSYNC";
const CLOSE = "DURABILITY_CLOSE";
const STRICT = "SHARING_STRICT";
const DELEGATED = "SHARING_DELEGATED";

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
      const method = root || sharing ? "Volumes/CreateVolumeWithRoot" : "Volumes/CreateVolume";
      // Defaults are left out, because a cluster at a low feature level rejects these fields.
      const { volume } = await call(method, {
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
export function resizeVolume({ name, quotaBytes, usedBytes }) {
  showForm({
    title: `Resize ${name}`,
    fields: [quotaField(quotaBytes)],
    warn: ({ quota }) => quotaWarning(quota, usedBytes),
    action: "Resize",
    async submit({ quota }) {
      await call("Volumes/UpdateVolume", { name, quotaBytes: parseSize(quota) });
      return `Resized ${name}.`;
    },
  });
}

/** @param {Message} volume */
export function configureVolume({ name, shared, sharing, durability, holders }) {
  const before = {
    shared,
    sharing: sharing === DELEGATED ? DELEGATED : STRICT,
    durability: durability === FSYNC ? FSYNC : CLOSE,
  };
  showForm({
    title: `Settings of ${name}`,
    text: holders.length > 0 ? "Turning Shared on or off applies only to new mounts." : undefined,
    fields: settingsFields(before),
    action: "Save",
    async submit(values) {
      const after = {
        shared: Boolean(values.shared),
        sharing: values.sharing,
        durability: values.durability,
      };
      const changes = Object.entries(after).filter(([field, value]) => value !== before[field]);
      if (changes.length > 0) {
        await call("Volumes/UpdateVolume", { name, ...Object.fromEntries(changes) });
        return `Saved the settings of ${name}.`;
      }
    },
  });
}

/** @param {Message} volume */
export function changeOwner({ name, owner }) {
  showForm({
    title: `Owner of ${name}`,
    text: "Containers can use the volumes of the driver's user, which is volumes on a swarm.",
    fields: [{ name: "owner", label: "Owner", value: owner }],
    warn: (values) =>
      values.owner.trim() ? undefined : "Without an owner, every user may use it.",
    action: "Save",
    async submit(values) {
      await call("Volumes/UpdateVolume", { name, owner: values.owner.trim() });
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
      const spec = { items: names, verb: "Saved the schedule of", noun: "volume" };
      const update = (name) => call("Volumes/UpdateVolume", { name, snapshotSchedule });
      return submitEach(spec, update)(values, task);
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
      const { volume } = await call("Volumes/CloneVolume", { name: name.trim(), from });
      navigate("volume", { name: volume.name });
      return `Created ${volume.name}.`;
    },
  });
}

/** @param {string[]} names */
export function deleteVolumes(names) {
  const subject = nameOrCount(names, "volume");
  async function deleteOne() {
    const { trashed } = await call("Volumes/DeleteVolume", { name: subject });
    if (route.value.page !== "volumes") {
      navigate("volumes");
    }
    return trashed ? `Moved ${subject} to the trash.` : `Destroyed ${subject}.`;
  }
  const deleteAll = submitEach({ items: names, verb: "Deleted", noun: "volume" }, (name) =>
    call("Volumes/DeleteVolume", { name }),
  );
  showForm({
    title: `Delete ${subject}?`,
    text: "A volume moves to the trash with its snapshots. If the trash is turned off, it is destroyed at once.",
    confirmName: subject,
    action: "Delete",
    submit: names.length === 1 ? deleteOne : deleteAll,
  });
}

/** @param {Message[]} trashed */
export function undeleteVolumes(trashed) {
  const nameOf = ({ name }) => name;
  showForm({
    title: `Undelete ${nameOrCount(trashed.map(nameOf), "volume")}?`,
    text: "Each gets its old name. To choose another, undelete it on its own.",
    action: "Undelete",
    submit: submitEach(
      { items: trashed, verb: "Undeleted", noun: "volume", nameOf },
      ({ name, id }) => call("Volumes/UndeleteVolume", { name, id }),
    ),
  });
}

/** @param {Message} trashed */
export function undeleteVolume({ name, id }) {
  showForm({
    title: `Undelete ${name}`,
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

/** @param {string[]} names */
export function purgeVolumes(names) {
  const subject = nameOrCount(names, "volume");
  showForm({
    title: `Destroy ${subject}?`,
    text: `This destroys every volume of ${names.length === 1 ? "this name" : "these names"} in the trash. It cannot be undone.`,
    confirmName: subject,
    action: "Destroy",
    submit: submitEach({ items: names, verb: "Destroyed", noun: "volume" }, (name) =>
      call("Volumes/PurgeTrash", { name }),
    ),
  });
}

/** @param {string[]} volumes */
export function createSnapshot(volumes) {
  const subject = nameOrCount(volumes, "volume");
  const timestamp = new Date().toISOString().slice(0, 19).replace(/[-:]/g, "").replace("T", "-");
  showForm({
    title: `Take a snapshot of ${subject}`,
    text: volumes.length > 1 ? "All are taken at the same instant, or none is." : undefined,
    fields: [{ ...NAME_FIELD, value: `manual-${timestamp}` }],
    action: "Take snapshot",
    async submit({ name }) {
      await call("VolumeSnapshots/Create", { volumes, name: name.trim() });
      return `Took the snapshot ${name.trim()} of ${subject}.`;
    },
  });
}

/**
 * @param {string} volume
 * @param {string} name of the snapshot
 */
export function rollBack(volume, name) {
  showForm({
    title: `Roll ${volume} back to ${name}?`,
    text: "The volume must not be mounted. Its present state is kept as a new snapshot.",
    confirmName: volume,
    action: "Roll back",
    async submit() {
      await call("VolumeSnapshots/Rollback", { volume, name });
      return `Rolling ${volume} back to ${name}.`;
    },
  });
}

/**
 * @param {string} volume
 * @param {string[]} names of the snapshots
 */
export function deleteSnapshots(volume, names) {
  const subject = nameOrCount(names, "snapshot");
  const nameOf = (name) => `${volume}@${name}`;
  showForm({
    title: `Delete ${names.length === 1 ? nameOf(subject) : `${subject} of ${volume}`}?`,
    text: "This cannot be undone.",
    confirmName: subject,
    action: "Delete",
    submit: submitEach({ items: names, verb: "Deleted", noun: "snapshot", nameOf }, (name) =>
      call("VolumeSnapshots/Delete", { volume, name }),
    ),
  });
}
