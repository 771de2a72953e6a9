// The list of volumes, and the trash.
import { h } from "preact";
import {
  Badge,
  Button,
  Card,
  Entry,
  Meter,
  Muted,
  Name,
  PageHeader,
  Search,
  Time,
} from "../components/basics.js";
import { NO_MATCH } from "../components/states.js";
import { actionsColumn, RowButton, Table, useSort } from "../components/table.js";
import { call, recentActivity } from "../lib/api.js";
import { compact, size, utcTime } from "../lib/format.js";
import { useLoad, useLocalPages } from "../lib/load.js";
import { href, replaceParams } from "../lib/router.js";
import { UsersSummary, usersText } from "./mounts.js";
import {
  createSnapshot,
  createVolume,
  deleteVolumes,
  purgeVolumes,
  scheduleSnapshots,
  undeleteVolume,
  undeleteVolumes,
} from "./volume-actions.js";

/** @typedef {import("../lib/api.js").Message} Message */

const ACTIVITY_MILLIS = 30_000;
/** What each file and directory counts against the quota. */
const INODE_BYTES = 512;

const nameOf = ({ name }) => name;
const idOf = ({ id }) => id;
const allows = ({ isReadOnly }) => !isReadOnly;

const SELECTABLE = {
  nameOf,
  idOf,
  allows,
  actions: (selected) => [
    h(Button, { label: "Take snapshot", icon: "camera", onClick: () => createSnapshot(selected) }),
    h(Button, { label: "Schedule", icon: "history", onClick: () => scheduleSnapshots(selected) }),
    h(Button, { label: "Delete selected", icon: "trash", onClick: () => deleteVolumes(selected) }),
  ],
};

const TRASH_COLUMNS = [
  {
    title: "Name",
    sortBy: nameOf,
    // Several can have one name.
    cell: ({ name, removedMillis }) => [
      h(Entry, { text: name, icon: "volume" }),
      h("div", { class: "muted" }, `Deleted ${utcTime(removedMillis)}`),
    ],
  },
  {
    title: "Size",
    kind: "number",
    sortBy: ({ usedBytes }) => Number(usedBytes),
    cell: (volume) => size(volume.usedBytes),
  },
  {
    title: "Deleted",
    kind: "optional",
    sortBy: ({ removedMillis }) => Number(removedMillis),
    cell: (volume) => h(Time, { millis: volume.removedMillis }),
  },
  { title: "Expires", kind: "optional", cell: (volume) => h(Time, { millis: volume.purgeMillis }) },
  actionsColumn(
    (volume) =>
      allows(volume) && [
        h(RowButton, {
          label: "Undelete",
          description: `Undelete ${volume.name}`,
          icon: "undo",
          onClick: () => undeleteVolume(volume),
        }),
        h(RowButton, {
          label: "Destroy",
          description: `Destroy ${volume.name}`,
          icon: "trash",
          onClick: () => purgeVolumes([volume]),
        }),
      ],
  ),
];

const TRASH_SELECTABLE = {
  nameOf: ({ name }) => `deleted volume ${name}`,
  idOf,
  allows,
  actions: (selected) => [
    h(Button, {
      label: "Undelete selected",
      icon: "undo",
      onClick: () => undeleteVolumes(selected),
    }),
    h(Button, { label: "Destroy selected", icon: "trash", onClick: () => purgeVolumes(selected) }),
  ],
};

/** @param {{params: import("../lib/router.js").Params, overview: Message}} props */
export function VolumesPage({ params: { filter }, overview }) {
  const list = async (trash) => (await call("Volumes/ListVolumes", { trash })).volumes;
  const volumes = useLoad(() => list(false), []);
  const trashSort = useSort(TRASH_COLUMNS);
  const trash = useLocalPages(trashSort.apply(useLoad(() => list(true), [])), { filter });
  const activity = useLoad(() => recentActivity(overview.status.clockMillis - ACTIVITY_MILLIS), []);
  const rates = new Map(activity.data?.volumes.map((each) => [each.name, each.requestsPerSecond]));
  const columns = [
    {
      title: "Name",
      sortBy: nameOf,
      cell: ({ name, shared }) => [
        h(Entry, { text: name, icon: "volume", href: href("volume", { name }) }),
        shared && h(Badge, { tone: "accent" }, "Shared"),
      ],
    },
    {
      title: "Used",
      sortBy: ({ usedBytes }) => Number(usedBytes),
      cell: (volume) => h(Usage, { volume }),
    },
    {
      title: "Snapshots",
      kind: "number optional",
      sortBy: ({ snapshots }) => snapshots?.count ?? 0,
      cell: ({ snapshots, snapshotBytes }) => [
        snapshots?.count || h(Muted, null, "None"),
        snapshots?.count > 0 &&
          snapshotBytes > 0 &&
          h(Muted, null, ` (about ${size(snapshotBytes)})`),
      ],
    },
    {
      title: "Used by",
      kind: "optional",
      sortBy: (volume) => usersText(volume) || "\uffff",
      cell: (volume) => h(UsersSummary, { volume }),
    },
    {
      title: "Owner",
      kind: "optional",
      sortBy: ({ owner }) => owner,
      cell: ({ owner }) => (owner ? h(Name, { text: owner }) : h(Muted, null, "None")),
    },
    {
      title: "Requests",
      kind: "number optional",
      sortBy: ({ name }) => rates.get(name) ?? 0,
      cell: ({ name }) =>
        rates.has(name)
          ? `${compact(rates.get(name))}/s`
          : h(Muted, null, activity.data ? "Idle" : "…"),
    },
  ];
  const sort = useSort(columns);
  const textOf = (volume) => `${volume.name} ${usersText(volume)}`;
  return [
    h(
      PageHeader,
      { title: "Volumes", note: "File systems that follow their service to any server." },
      overview.mayCreateVolumes &&
        h(Button, { label: "Create volume", icon: "plus", kind: "primary", onClick: createVolume }),
    ),
    h(
      Card,
      {
        tools: h(Search, {
          label: "Filter by name, service or server",
          value: filter,
          onChange: (text) => replaceParams({ filter: text }),
        }),
      },
      h(Table, {
        rows: useLocalPages(sort.apply(volumes), { filter, textOf }),
        sort,
        selectable: SELECTABLE,
        columns,
        empty: filter
          ? NO_MATCH
          : { icon: "volume", title: "No volumes", text: "Volumes that you may read appear here." },
      }),
    ),
    trash.data?.length > 0 &&
      h(
        Card,
        { title: "Trash" },
        h(Table, {
          rows: trash,
          columns: TRASH_COLUMNS,
          sort: trashSort,
          selectable: TRASH_SELECTABLE,
        }),
      ),
  ];
}

/** @param {{volume: Message}} props */
export function Usage({ volume: { usedBytes, inodeCount, quotaBytes } }) {
  const fraction = (Number(usedBytes) + inodeCount * INODE_BYTES) / quotaBytes;
  return h(
    "div",
    { class: "usage" },
    size(usedBytes),
    quotaBytes > 0 && [
      h(Muted, null, ` of ${size(quotaBytes)}`),
      h(Meter, { fraction, label: "Quota use" }),
    ],
  );
}
