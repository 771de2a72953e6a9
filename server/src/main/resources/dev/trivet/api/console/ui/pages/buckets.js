import { h } from "preact";
import {
  Button,
  Card,
  Entry,
  IconButton,
  Muted,
  Name,
  PageHeader,
  Search,
  Time,
} from "../components/basics.js";
import { nameOrCount, submitEach } from "../components/batch.js";
import { showForm } from "../components/dialog.js";
import { NO_MATCH } from "../components/states.js";
import { actionsColumn, Table, useSort } from "../components/table.js";
import { call } from "../lib/api.js";
import { count } from "../lib/format.js";
import { useLoad, useLocalPages } from "../lib/load.js";
import { href, replaceParams } from "../lib/router.js";
import { importBuckets } from "./bucket-import.js";
import { BucketBadges, BucketUsage, requireSameBucket, storedBytes } from "./bucket-parts.js";

const nameOf = ({ name }) => name;

const COLUMNS = [
  {
    title: "Name",
    sortBy: nameOf,
    cell: (bucket) => [
      h(Entry, { text: bucket.name, icon: "bucket", href: href("bucket", { name: bucket.name }) }),
      h(BucketBadges, { bucket }),
    ],
  },
  {
    title: "Objects",
    kind: "number optional",
    sortBy: ({ objectCount }) => Number(objectCount),
    cell: ({ objectCount }) => count(objectCount),
  },
  { title: "Used", sortBy: storedBytes, cell: (bucket) => h(BucketUsage, { bucket }) },
  {
    title: "Owner",
    kind: "optional",
    sortBy: ({ owner }) => owner,
    cell: ({ owner }) => (owner ? h(Name, { text: owner }) : h(Muted, null, "None")),
  },
  {
    title: "Created",
    kind: "optional",
    sortBy: ({ createdMillis }) => Number(createdMillis),
    cell: (bucket) => h(Time, { millis: bucket.createdMillis }),
  },
  actionsColumn(({ name, createdMillis, isReadOnly }) => [
    h(IconButton, {
      label: `Settings of ${name}`,
      icon: "settings",
      href: href("bucket-settings", { name }),
    }),
    !isReadOnly &&
      h(IconButton, {
        label: `Delete ${name}`,
        icon: "trash",
        onClick: () => deleteBuckets([{ name, createdMillis }]),
      }),
  ]),
];

const SELECTABLE = {
  nameOf,
  idOf: ({ name, createdMillis }) => `${name} ${createdMillis}`,
  allows: ({ isReadOnly }) => !isReadOnly,
  actions: (selected) =>
    h(Button, { label: "Delete selected", icon: "trash", onClick: () => deleteBuckets(selected) }),
};

/** @param {{params: import("../lib/router.js").Params, overview: import("../lib/api.js").Message}} props */
export function BucketsPage({ params: { filter }, overview }) {
  const sort = useSort(COLUMNS);
  return [
    h(
      PageHeader,
      { title: "Buckets", note: "Objects, for S3 clients and the blob commands." },
      overview.mayCreateBuckets && [
        h(Button, { label: "Import buckets", icon: "download", onClick: importBuckets }),
        h(Button, { label: "Create bucket", icon: "plus", kind: "primary", onClick: createBucket }),
      ],
    ),
    h(
      Card,
      {
        tools: h(Search, {
          label: "Filter by name",
          value: filter,
          onChange: (text) => replaceParams({ filter: text }),
        }),
      },
      h(Table, {
        rows: useLocalPages(sort.apply(useLoad(listBuckets, [])), { filter }),
        sort,
        selectable: SELECTABLE,
        columns: COLUMNS,
        empty: filter
          ? NO_MATCH
          : { icon: "bucket", title: "No buckets", text: "Buckets that you may read appear here." },
      }),
    ),
  ];
}

async function listBuckets() {
  let buckets = [];
  for (let more = true; more;) {
    const page = await call("Blobs/ListBuckets", { startAfter: buckets.at(-1)?.name });
    buckets = buckets.concat(page.buckets);
    more = page.more;
  }
  return buckets;
}

function createBucket() {
  showForm({
    title: "Create a bucket",
    fields: [
      {
        name: "bucket",
        label: "Name",
        required: true,
        hint: "3 to 63 lower-case letters, digits, dots and hyphens.",
      },
    ],
    action: "Create",
    async submit({ bucket }) {
      await call("Blobs/CreateBucket", { bucket: bucket.trim() });
      return `Created ${bucket.trim()}.`;
    },
  });
}

/** @param {import("../lib/api.js").Message[]} buckets */
function deleteBuckets(buckets) {
  const names = buckets.map(nameOf);
  const subject = nameOrCount(names, "bucket");
  showForm({
    title: `Delete ${subject}?`,
    text: "Only an empty bucket can be deleted. Its own access keys are deleted with it.",
    items: names.length > 1 ? names : undefined,
    confirmName: subject,
    action: "Delete",
    submit: submitEach(
      { items: buckets, verb: "Deleted", noun: "bucket", nameOf },
      async (bucket) => {
        await requireSameBucket(bucket);
        await call("Blobs/DeleteBucket", { bucket: bucket.name });
      },
    ),
  });
}
