// One volume: its figures, users, activity and snapshots.
import { h } from "preact";
import { Badge, Button, Card, Facts, Muted, Name, PageHeader, Time } from "../components/basics.js";
import { ActivityCharts } from "../components/chart.js";
import { useSubject } from "../components/dialog.js";
import { whenLoaded } from "../components/states.js";
import { Table } from "../components/table.js";
import { call } from "../lib/api.js";
import { count } from "../lib/format.js";
import { useLoad, useLocalPages } from "../lib/load.js";
import { href } from "../lib/router.js";
import { MOUNT_COLUMNS, mountRows } from "./mounts.js";
import { Snapshots } from "./snapshots.js";
import {
  changeOwner,
  cloneVolume,
  configureVolume,
  deleteVolumes,
  requireSameVolume,
  resizeVolume,
  showStackLines,
} from "./volume-actions.js";
import { Usage } from "./volumes.js";

/** @typedef {import("../lib/api.js").Message} Message */

const MOUNTS_PER_PAGE = 10;

/** @param {{params: import("../lib/router.js").Params, overview: Message}} props */
export function VolumePage({ params: { name = "" }, overview }) {
  const loaded = useLoad(async () => (await call("Volumes/GetVolume", { name })).volume, [name]);
  const backups = useLoad(
    async () => overview.seesAllStatus && (await call("Backups/ListHistory")).backups,
    [overview.seesAllStatus],
  );
  const volume = loaded.data;
  useSubject(volume?.id, () => requireSameVolume(volume));
  return [
    h(
      PageHeader,
      { title: name, trail: [["Volumes", href("volumes")]] },
      volume && [
        !volume.isReadOnly && [
          h(Button, { label: "Resize", icon: "edit", onClick: () => resizeVolume(volume) }),
          h(Button, {
            label: "Settings",
            icon: "settings",
            onClick: () => configureVolume(volume),
          }),
        ],
        overview.isAdmin &&
          overview.isAuthEnabled &&
          h(Button, { label: "Owner", icon: "user", onClick: () => changeOwner(volume) }),
        h(Button, {
          label: "Use in a stack",
          icon: "services",
          onClick: () => showStackLines(volume),
        }),
        overview.mayCreateVolumes &&
          h(Button, { label: "Clone", icon: "copy", onClick: () => cloneVolume(name) }),
        !volume.isReadOnly &&
          h(Button, { label: "Delete", icon: "trash", onClick: () => deleteVolumes([volume]) }),
        h(Button, {
          label: "Browse files",
          icon: "folder",
          kind: "primary",
          href: href("files", { name }),
        }),
      ],
    ),
    volume?.snapshots?.rollbackGeneration > 0 &&
      h(
        "p",
        { class: "notice warning" },
        "A rollback is in progress. The volume can be mounted when it has finished.",
      ),
    h(
      Card,
      null,
      whenLoaded(loaded, (data) => h(Facts, { kind: "tiles", items: factsOf(data, backups.data) })),
    ),
    volume?.holders.length > 0 && h(Mounts, { volume }),
    volume && [
      h(ActivityCharts, { key: name, volume: name }),
      h(Snapshots, { volume, mayClone: overview.mayCreateVolumes }),
    ],
  ];
}

/**
 * A record lists only the largest volumes, so a backup that lists too few may have this one.
 * @param {Message} volume
 * @param {Message[]} backups BackupRecords, newest first
 */
function lastBackup({ id, name, createdMillis, skipsBackups }, backups) {
  const listedIn = ({ sections }) => sections.filter(({ kind }) => kind === "VOLUME");
  const has = (backup) => listedIn(backup).some(({ volumeId }) => volumeId === id);
  const mayHave = (backup) =>
    !skipsBackups &&
    listedIn(backup).length < backup.volumes &&
    !listedIn(backup).some((each) => each.name === name);
  const last = backups
    .filter((backup) => !backup.isIncomplete && Number(backup.takenMillis) >= Number(createdMillis))
    .find((backup) => has(backup) || mayHave(backup));
  if (!last) {
    return h(Muted, null, skipsBackups ? "None, backups leave it out" : "None");
  }
  const time = h(Time, { millis: last.takenMillis });
  return has(last)
    ? time
    : ["Perhaps ", time, h(Muted, null, " (its record lists only the largest volumes)")];
}

/**
 * @param {Message} volume
 * @param {Message[]} [backups] only root and viewers have them
 */
function factsOf(volume, backups) {
  const mode = volume.sharing === "SHARING_DELEGATED" ? "Delegated" : "Strict";
  return [
    ["Used", h(Usage, { volume })],
    ["Files and directories", count(volume.inodeCount)],
    ["Access", volume.shared ? h(Badge, { tone: "accent" }, "Shared") : "One server"],
    volume.shared && ["Sharing mode", mode],
    ["Durability", volume.durability === "DURABILITY_FSYNC" ? "On fsync" : "On close"],
    volume.holders.length === 0 && ["Used by", h(Muted, null, "Not mounted")],
    ["Owner", volume.owner ? h(Name, { text: volume.owner }) : h(Muted, null, "None")],
    volume.clonedFrom && ["Cloned from", h(Name, { text: volume.clonedFrom })],
    backups && ["Last backup", lastBackup(volume, backups)],
    ["Created", h(Time, { millis: volume.createdMillis })],
  ];
}

/** @param {{volume: Message}} props */
function Mounts({ volume }) {
  const rows = useLocalPages({ data: mountRows(volume) }, { pageSize: MOUNTS_PER_PAGE });
  return h(Card, { title: "Used by" }, h(Table, { rows, columns: MOUNT_COLUMNS }));
}
