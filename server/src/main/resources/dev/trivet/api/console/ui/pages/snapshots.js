// The snapshots of one volume.
import { h } from "preact";
import { useEffect, useState } from "preact/hooks";
import { Button, Card, Entry, Muted, Time } from "../components/basics.js";
import { actionsColumn, RowButton, Table, useSort } from "../components/table.js";
import { call } from "../lib/api.js";
import { size } from "../lib/format.js";
import { useLoad, useLocalPages } from "../lib/load.js";
import { href } from "../lib/router.js";
import { describeSchedule } from "./schedule.js";
import {
  cloneVolume,
  createSnapshot,
  deleteSnapshots,
  rollBack,
  scheduleSnapshots,
} from "./volume-actions.js";

const SNAPSHOTS_PER_PAGE = 10;
/** The node scans the volume for the sizes, so they are loaded apart from the list, and rarely. */
const SIZES_POLL_MILLIS = 30_000;
const MEASURING_POLL_MILLIS = 2_000;

/** @param {{volume: import("../lib/api.js").Message, mayClone: boolean}} props */
export function Snapshots({ volume: record, mayClone }) {
  const { name: volume, snapshotSchedule, snapshots, isReadOnly } = record;
  const inputs = [record.id, snapshots?.generation, snapshots?.count];
  const loaded = useLoad(
    async () => (await call("VolumeSnapshots/List", { volume })).snapshots.reverse(),
    inputs,
    0,
  );
  const [isMeasuring, setMeasuring] = useState(false);
  const { data: sizes } = useLoad(
    () => call("VolumeSnapshots/List", { volume, withSizes: true }),
    inputs,
    isMeasuring ? MEASURING_POLL_MILLIS : SIZES_POLL_MILLIS,
  );
  useEffect(() => setMeasuring(Boolean(sizes?.isMeasuring)), [sizes]);
  const freed = new Map(sizes?.snapshots.map((each) => [each.generation, each.exclusiveBytes]));
  const columns = [
    {
      title: "Name",
      sortBy: ({ name }) => name,
      cell: ({ name }) =>
        h(Entry, {
          text: name,
          icon: "camera",
          href: href("files", { name: `${volume}@${name}` }),
        }),
    },
    {
      title: "Size",
      kind: "number optional",
      sortBy: ({ usedBytes }) => Number(usedBytes),
      cell: ({ usedBytes }) => size(usedBytes),
    },
    {
      title: "Deleting frees",
      kind: "number",
      sortBy: ({ generation }) => Number(freed.get(generation) ?? -1),
      cell: ({ generation }) =>
        freed.get(generation) === undefined
          ? h("span", { class: "muted", title: "Not measured yet" }, "–")
          : size(freed.get(generation)),
    },
    {
      title: "Taken",
      kind: "optional",
      sortBy: ({ createdMillis }) => Number(createdMillis),
      cell: ({ createdMillis }) => h(Time, { millis: createdMillis }),
    },
    actionsColumn((snapshot) => [
      mayClone &&
        h(RowButton, {
          label: "Clone",
          description: `Clone ${snapshot.name}`,
          icon: "copy",
          onClick: () => cloneVolume(`${volume}@${snapshot.name}`),
        }),
      !isReadOnly && [
        h(RowButton, {
          label: "Roll back",
          description: `Roll back to ${snapshot.name}`,
          icon: "undo",
          onClick: () => rollBack(snapshot),
        }),
        h(RowButton, {
          label: "Delete",
          description: `Delete ${snapshot.name}`,
          icon: "trash",
          onClick: () => deleteSnapshots([snapshot]),
        }),
      ],
    ]),
  ];
  const sort = useSort(columns);
  const nameOf = ({ name }) => name;
  const kept = describeSchedule(snapshotSchedule);
  return h(
    Card,
    {
      title: "Snapshots",
      tools: h(
        "div",
        { class: "tools" },
        h(Muted, null, kept ? `The schedule keeps ${kept}` : "No schedule"),
        !isReadOnly && [
          h(Button, {
            label: "Schedule",
            icon: "history",
            onClick: () => scheduleSnapshots([record]),
          }),
          h(Button, {
            label: "Take snapshot",
            icon: "camera",
            onClick: () => createSnapshot([record]),
          }),
        ],
      ),
    },
    h(Table, {
      rows: useLocalPages(sort.apply(loaded), { pageSize: SNAPSHOTS_PER_PAGE }),
      columns,
      sort,
      selectable: {
        nameOf,
        idOf: ({ generation }) => generation,
        allows: () => !isReadOnly,
        scope: [record.id],
        actions: (selected) =>
          h(Button, {
            label: "Delete selected",
            icon: "trash",
            onClick: () => deleteSnapshots(selected),
          }),
      },
      empty: {
        icon: "camera",
        title: "No snapshots",
        text: "A snapshot keeps the volume's present state, to browse, clone or roll back to.",
      },
    }),
    loaded.data?.length > 0 &&
      sizes?.totalBytes !== undefined &&
      h(
        "p",
        { class: "card-note" },
        `Deleting all snapshots frees ${size(sizes.totalBytes)}. Data that several of them share is freed with the last one. These figures can be a minute old.`,
      ),
  );
}
