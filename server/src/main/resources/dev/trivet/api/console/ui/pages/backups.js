// The last backup, the history of backups, and the commands that restore them.
import { h } from "preact";
import { useState } from "preact/hooks";
import { Badge, Button, Card, Facts, Muted, Name, Time } from "../components/basics.js";
import { showResult } from "../components/dialog.js";
import { Command, Field } from "../components/field.js";
import { Empty } from "../components/states.js";
import { actionsColumn, Table } from "../components/table.js";
import { call } from "../lib/api.js";
import { visible } from "../lib/bytes.js";
import { duration, plural, size } from "../lib/format.js";
import { useLoad, useLocalPages } from "../lib/load.js";
import { shellLine } from "../lib/shell-words.js";

/** @typedef {import("../lib/api.js").Message} Message */

const POLL_MILLIS = 5_000;
const BACKUPS_PER_PAGE = 10;
const MAX_NAME = { VOLUME: 255, BUCKET: 63 };
const SUFFIX = "-restored";
const SFTP = "sftp://";

const COLUMNS = [
  {
    title: "Backup",
    cell: ({ id, isIncomplete, takenMillis }) => [
      h("div", { class: "mono unbroken" }, id),
      h(Muted, null, h(Time, { millis: takenMillis })),
      isIncomplete && h(Badge, { tone: "warning" }, "Incomplete"),
    ],
  },
  {
    title: "Holds",
    kind: "optional unbroken",
    cell: (backup) => contentsOf(backup).map((line) => h("div", null, line)),
  },
  { title: "Repository", kind: "optional", cell: (backup) => h(Name, { text: backup.location }) },
  { title: "Size", kind: "number optional", cell: (backup) => size(backup.sizeBytes) },
  actionsColumn((backup) =>
    h(Button, {
      label: "Restore…",
      "aria-label": `Restore ${backup.id}`,
      onClick: () => showResult(`Restore ${backup.id}`, h(Restore, { backup })),
    }),
  ),
];

/** @param {Message} backup a BackupRecord */
function contentsOf({ volumes, buckets, keys, users }) {
  return [
    `${plural(volumes, "volume")}, ${plural(buckets, "bucket")}`,
    `${plural(keys, "key")}, ${plural(users, "user")}`,
  ];
}

/** @param {string} name of the schedule; empty if there is only one */
function showBackupCommands(name) {
  showResult("Back up now", [
    h("p", { class: "muted" }, "The nodes do not have the repository's keys, so run a command."),
    h(Command, {
      label: "On a manager, if trivet swarm backup is set up",
      text: `trivet swarm backup --now${name && ` --name ${name}`}`,
    }),
    h(Command, {
      label: "Anywhere else",
      text: "trivet backup create --repo LOCATION --repo-key-file KEY_FILE",
    }),
  ]);
}

/** @param {Message} props a BackupStatus, and its name if there are several */
export function LastBackup({ name, last, lastSuccess, running }) {
  return h(
    Card,
    {
      title: name ? `Last backup of ${name}` : "Last backup",
      tools:
        running > 0
          ? h(Badge, { tone: "accent" }, `${plural(running, "backup")} running`)
          : h(Button, {
              label: "Back up now…",
              icon: "archive",
              onClick: () => showBackupCommands(name),
            }),
    },
    last?.error &&
      h(
        "p",
        { class: `notice ${last.backupId ? "warning" : "critical"}` },
        last.backupId ? "The last backup is incomplete (" : "The last backup failed (",
        h(Time, { millis: last.endedMillis }),
        "): ",
        h(Name, { text: last.error }),
      ),
    lastSuccess
      ? h(Facts, {
          kind: "tiles",
          items: [
            ["Last successful backup", h(Time, { millis: lastSuccess.endedMillis })],
            ["ID", h(Name, { text: lastSuccess.backupId })],
            ["Size", size(lastSuccess.sizeBytes)],
            ["Newly stored", size(lastSuccess.sentBytes)],
            ["Duration", duration((lastSuccess.endedMillis - lastSuccess.beganMillis) / 1000)],
          ],
        })
      : h(Empty, {
          icon: "archive",
          title: `This ${name ? "schedule" : "cluster"} has no ${last?.error ? "complete " : ""}backup`,
          text: [
            "Run ",
            h("code", null, "trivet backup create"),
            " on a machine that reaches your backup storage.",
          ],
        }),
  );
}

/** @param {Message} props as for LastBackup */
export function BackupSchedule({ name, schedule, verification }) {
  const every = (millis) => (millis > 0 ? `Every ${duration(millis / 1000)}` : "Not scheduled");
  const repository = schedule?.location || verification?.location;
  return h(
    Card,
    {
      title: `Schedule and verification${name && ` of ${name}`}`,
      tools: !schedule && h(Muted, null, "To set a schedule, run trivet swarm backup"),
    },
    verification?.error &&
      h(
        "p",
        { class: "notice critical" },
        "The last verification failed: ",
        h(Name, { text: verification.error }),
      ),
    h(Facts, {
      kind: "tiles",
      items: [
        ["Backups", schedule ? every(schedule.intervalMillis) : "Expected daily"],
        repository && ["Repository", h(Name, { text: repository })],
        ["Verification", every(schedule?.verifyIntervalMillis)],
        [
          "Last verified",
          verification
            ? [
                h(Time, { millis: verification.endedMillis }),
                " ",
                h(
                  Badge,
                  { tone: verification.error ? "critical" : "ok" },
                  verification.error ? "Failed" : "Intact",
                ),
              ]
            : "Never",
        ],
      ].filter(Boolean),
    }),
  );
}

export function BackupHistory() {
  const loaded = useLoad(async () => (await call("Backups/ListHistory")).backups, [], POLL_MILLIS);
  return h(
    Card,
    { title: "History", tools: h(Muted, null, "As last reported by backup create and prune") },
    h(Table, {
      rows: useLocalPages(loaded, { pageSize: BACKUPS_PER_PAGE }),
      columns: COLUMNS,
      empty: {
        icon: "history",
        title: "No backups are recorded",
        text: [h("code", null, "trivet backup ls"), " lists what a repository holds."],
      },
    }),
  );
}

/**
 * @param {Message} backup a BackupRecord
 * @param {Message} [section] the volume or bucket; without it, everything is restored
 */
function restoreCommand({ id, location: repository, endpoint, isEncrypted }, section) {
  const options = [
    ["repo", repository],
    endpoint && ["repo-endpoint", endpoint],
    repository.startsWith(SFTP) && ["repo-ssh-key", "SSH_KEY"],
    isEncrypted && ["repo-key-file", "KEY_FILE"],
    section && [section.kind.toLowerCase(), section.name],
    section && ["as", section.name.slice(0, MAX_NAME[section.kind] - SUFFIX.length) + SUFFIX],
  ];
  const words = options.filter(Boolean).flatMap(([option, value]) => [`--${option}`, value]);
  return shellLine(["trivet", "backup", "restore", id, ...words]);
}

/** @param {Message} backup a BackupRecord */
function accessNote({ location: repository, endpoint }) {
  if (repository.startsWith(SFTP)) {
    return "Replace SSH_KEY with your private key's file. The server must be in ~/.ssh/known_hosts.";
  }
  return endpoint
    ? "Set the S3 access key and region as for the backup."
    : "The directory is on the machine that made the backup.";
}

/** @param {{backup: Message}} props a BackupRecord */
function Restore({ backup }) {
  const [chosen, setChosen] = useState(backup.sections.length > 0 ? "0" : "");
  const { id } = backup;
  const section = backup.sections[chosen];
  const unlisted = backup.volumes + backup.buckets - backup.sections.length;
  const describe = ({ kind, name, sizeBytes }) =>
    `${kind === "VOLUME" ? "Volume" : "Bucket"} ${visible(name)} (${size(sizeBytes)})`;
  const notes = [
    section
      ? "It is restored under a new name, and nothing is overwritten."
      : "Run it against a new, empty cluster.",
    backup.isEncrypted && "Replace KEY_FILE with the file that holds the repository's key.",
    accessNote(backup),
  ];
  return [
    backup.isIncomplete &&
      h("p", { class: "notice warning" }, "Some files or blobs were lost before this backup."),
    h("p", { class: "muted" }, `It holds ${contentsOf(backup).join(", ")}.`),
    h(Field, {
      name: "section",
      label: "What to restore",
      type: "select",
      value: chosen,
      options: [
        ...backup.sections.map((each, index) => [String(index), describe(each)]),
        ["", "Everything"],
      ],
      hint: unlisted > 0 ? `trivet backup ls ${id} lists ${unlisted} more.` : undefined,
      onChange: ({ target }) => setChosen(target.value),
    }),
    h(Command, { key: chosen, text: restoreCommand(backup, section) }),
    h("p", { class: "muted" }, notes.filter(Boolean).join(" ")),
    section?.kind === "VOLUME" &&
      h(
        "p",
        { class: "muted" },
        "On a swarm, this puts it back under its services instead: ",
        h(
          "code",
          null,
          shellLine([
            "trivet",
            "swarm",
            "restore",
            section.name,
            "--backup",
            id,
            ...(backup.scheduleName ? ["--schedule", backup.scheduleName] : []),
          ]),
        ),
      ),
  ];
}
