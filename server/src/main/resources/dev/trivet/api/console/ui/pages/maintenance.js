// Backups and scrub.
import { h } from "preact";
import { Badge, Button, Card, Meter, Muted, Name, PageHeader, Time } from "../components/basics.js";
import { showForm } from "../components/dialog.js";
import { Empty, whenLoaded } from "../components/states.js";
import { Table } from "../components/table.js";
import { isDamage } from "../components/verdict.js";
import { call } from "../lib/api.js";
import { isStandby } from "../lib/cluster.js";
import { count, size } from "../lib/format.js";
import { useLoad, useLocalPages } from "../lib/load.js";
import { BackupHistory, BackupSchedule, LastBackup } from "./backups.js";
import { Standby } from "./standby.js";

/** @typedef {import("../lib/api.js").Message} Message */

const POLL_MILLIS = 3_000;

/** By ScrubStatus.Verdict. */
const VERDICTS = {
  RUNNING: ["accent", "The scrub is running."],
  CLEAN: ["ok", "The last scrub left nothing to repair."],
  INCOMPLETE: ["warning", "No damage is known, but not every node finished the last scrub."],
  DEGRADED: ["warning", "A node lacks data that it could not fetch. None is known to be lost."],
  DAMAGED: ["critical", "Data is lost or metadata is inconsistent."],
};

const UNLISTED_DAMAGE = ["critical", "Start a scrub to list the files and blobs that are damaged."];

/** By ScrubReport.State. */
const STATES = {
  NEVER_RUN: ["neutral", "Never run"],
  FINISHED: ["ok", "Finished"],
  FAILED: ["critical", "Failed"],
  UNREACHABLE: ["critical", "Unreachable"],
};

const MEMBER_COLUMNS = [
  { title: "Node", cell: (report) => report.member },
  { title: "State", cell: (report) => h(ScrubState, { report }) },
  { title: "Checked", kind: "number optional", cell: (report) => size(report.checkedBytes) },
  { title: "Repaired", kind: "number", cell: (report) => count(report.repairedExtents) },
  { title: "Missing", kind: "number", cell: (report) => count(report.missingExtents) },
  {
    title: "Finished",
    kind: "number optional",
    cell: ({ finishedMillis }) => finishedMillis > 0 && h(Time, { millis: finishedMillis }),
  },
];

/** @param {{overview: Message}} props */
export function MaintenancePage({ overview }) {
  const isDamaged = overview.verdict.findings.some(isDamage);
  const { backup, standby } = overview.status;
  const further = backup?.further ?? [];
  const schedules = [backup ?? {}, ...further].map((each) => ({
    ...each,
    name: further.length > 0 ? each.scheduleName || "default" : "",
  }));
  const backups = [
    schedules.map((each) => [h(LastBackup, each), h(BackupSchedule, each)]),
    h(BackupHistory),
  ];
  const { isAdmin } = overview;
  return [
    h(PageHeader, {
      title: "Backups and scrub",
      note: "Protection against what replication does not cover.",
    }),
    // The verdict links here for the list of what is lost, so that comes first.
    isDamaged && h(Scrub, { isDamaged, isAdmin }),
    standby && h(Standby, { standby, isAdmin }),
    (backup || !isStandby(standby)) && backups,
    !isDamaged && h(Scrub, { isAdmin }),
  ];
}

/** @param {{isDamaged?: boolean, isAdmin: boolean}} props isDamaged if the verdict knows of damage */
function Scrub({ isDamaged, isAdmin }) {
  const loaded = useLoad(() => call("Scrub/GetScrub"), [], POLL_MILLIS);
  const findings = useLocalPages({ data: loaded.data && findingsOf(loaded.data) });
  function content({ verdict, members }) {
    const isOutdated = isDamaged && verdict !== "DAMAGED" && verdict !== "RUNNING";
    const [tone, text] = isOutdated ? UNLISTED_DAMAGE : (VERDICTS[verdict] ?? []);
    return text
      ? [
          h("p", { class: `notice ${tone}` }, text),
          h(Table, { rows: { data: members }, columns: MEMBER_COLUMNS }),
        ]
      : h(Empty, {
          icon: "search",
          title: "No scrub has been started",
          text: "A scrub reads all stored data and repairs damaged copies.",
        });
  }
  const isRunning = loaded.data?.verdict === "RUNNING";
  return [
    h(
      Card,
      {
        title: "Scrub",
        tools:
          isAdmin &&
          loaded.data &&
          h(Button, { label: "Start scrub", onClick: startScrub, disabled: isRunning }),
      },
      whenLoaded(loaded, content),
    ),
    findings.data?.length > 0 &&
      h(
        Card,
        { title: "Findings" },
        h(Table, {
          rows: findings,
          columns: [{ title: "Finding", cell: (text) => h(Name, { text }) }],
        }),
      ),
  ];
}

/** @param {Message} scrub a ScrubStatus */
function findingsOf({ affected, members }) {
  return [
    ...affected.map(({ name, isLost }) => `${name} ${isLost ? "has lost data" : "lacks a copy"}`),
    ...members.flatMap(({ member, problems }) =>
      problems.map((problem) => `${member}: ${problem}`),
    ),
  ];
}

/** @param {{report: Message}} props */
function ScrubState({ report: { state, error, checkedExtents, totalExtents } }) {
  if (state === "RUNNING") {
    return h(Meter, {
      fraction: checkedExtents / totalExtents || 0,
      label: "Checked",
      isProgress: true,
    });
  }
  const [tone, text] = STATES[state] ?? ["neutral", state];
  return [
    h(Badge, { tone }, text),
    error && h("div", null, h(Muted, null, h(Name, { text: error }))),
  ];
}

function startScrub() {
  showForm({
    title: "Start a scrub?",
    text: "Every node reads all of its data at a limited rate. The cluster stays in service.",
    action: "Start",
    async submit() {
      await call("Scrub/StartScrub");
      return "Started the scrub.";
    },
  });
}
