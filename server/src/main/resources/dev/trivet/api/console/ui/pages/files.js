// The files of a volume or a snapshot, read-only.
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
import { showResult } from "../components/dialog.js";
import { downloads } from "../components/download.js";
import { Command } from "../components/field.js";
import { NO_MATCH } from "../components/states.js";
import { actionsColumn, Table } from "../components/table.js";
import { call } from "../lib/api.js";
import { decode, display, encode } from "../lib/bytes.js";
import { size } from "../lib/format.js";
import { PAGE_SIZE, useLoad, useLocalPages, usePages } from "../lib/load.js";
import { href, replaceParams } from "../lib/router.js";
import { shellLine } from "../lib/shell-words.js";

const ROOT_INODE = "1";
const MAX_NAME_BYTES = 255;
const VERSIONS_PER_PAGE = 8;
/** The errors of a lookup in a snapshot that lacks the file, or has just been deleted. */
const ABSENT = ["NO_ENTRY", "NOT_A_DIRECTORY", "SNAPSHOT_NOT_FOUND"];
const [TYPE_MASK, DIRECTORY, REGULAR, SYMLINK] = [0o170000, 0o040000, 0o100000, 0o120000];
/** The route has a path as its names in base64, with this between them. */
const SEPARATOR = ".";
const BASE64 = /^([a-z\d+/]{4})*([a-z\d+/]{2}==|[a-z\d+/]{3}=)?$/i;

/** @param {{params: import("../lib/router.js").Params}} props name is VOLUME or VOLUME@SNAPSHOT */
export function FilesPage({ params: { name: volume = "", path = "", filter = "" } }) {
  const names = path.split(SEPARATOR).filter((name) => name && BASE64.test(name));
  const rows = usePages(
    (after) => listDirectory(volume, names, filter, after),
    [volume, path, filter],
  );
  const linkTo = (segments) => href("files", { name: volume, path: segments.join(SEPARATOR) });
  function entry({ name, attributes: { mode, symlinkTarget } }) {
    const text = display(name);
    switch (mode & TYPE_MASK) {
      case DIRECTORY:
        return h(Entry, { text, icon: "folder", href: linkTo([...names, name]) });
      case SYMLINK:
        return [
          h(Entry, { text, icon: "link" }),
          h(Muted, null, " → ", h(Name, { text: display(symlinkTarget) })),
        ];
      default:
        return h(Entry, { text, icon: "file" });
    }
  }
  const [live, snapshot] = volume.split("@");
  const record = useLoad(() => call("Volumes/GetVolume", { name: live }), [live]).data?.volume;
  const mayWrite = record && !record.isReadOnly;
  const columns = [
    { title: "Name", cell: entry },
    {
      title: "Size",
      kind: "number",
      cell: ({ attributes }) => isRegular(attributes) && size(attributes.sizeBytes),
    },
    {
      title: "Mode",
      kind: "optional",
      cell: ({ attributes }) => (attributes.mode & 0o7777).toString(8).padStart(4, "0"),
    },
    {
      title: "Owner",
      kind: "optional",
      cell: ({ attributes }) => `${attributes.uid}:${attributes.gid}`,
    },
    {
      title: "Modified",
      kind: "optional",
      cell: ({ attributes }) => h(Time, { millis: attributes.modifyTimeNanos / 1e6 }),
    },
    actionsColumn(({ name, attributes }) => [
      isRegular(attributes) &&
        h(IconButton, {
          label: `Download ${display(name)}`,
          ...downloads(display(name), () => linkOf(volume, names, name)),
        }),
      isRegular(attributes) &&
        h(IconButton, {
          label: `Versions of ${display(name)}`,
          icon: "history",
          onClick: () =>
            showResult(
              `Versions of ${display(name)}`,
              h(Versions, { volume: live, names, name, mayWrite }),
            ),
        }),
      snapshot &&
        mayWrite &&
        h(IconButton, {
          label: `Put ${display(name)} back`,
          icon: "undo",
          onClick: () => showCopyBack(volume, names, name),
        }),
    ]),
  ];
  const trail = [
    ["Volumes", href("volumes")],
    [live, href("volume", { name: live })],
    [snapshot ? `Files in ${snapshot}` : "Files", linkTo([])],
    ...names.map((name, index) => [display(name), linkTo(names.slice(0, index + 1))]),
  ];
  return [
    h(
      PageHeader,
      { title: trail.at(-1)[0], trail: trail.slice(0, -1) },
      !snapshot &&
        mayWrite &&
        h(Button, {
          label: "Change files…",
          icon: "upload",
          onClick: () => showFileCommands(live, names),
        }),
    ),
    h(
      Card,
      {
        tools: h(Search, {
          label: "Names that start with",
          value: filter,
          onChange: (text) => replaceParams({ filter: text }),
        }),
      },
      h(Table, {
        rows,
        columns,
        empty: filter ? NO_MATCH : { icon: "folder", title: "This directory is empty" },
      }),
    ),
  ];
}

const isRegular = ({ mode }) => (mode & TYPE_MASK) === REGULAR;

/** An editor replaces a file under its name, so the inode in a list may be gone. */
async function linkOf(volume, names, name) {
  const { inode } = await lookUp(volume, [...names, name]);
  return `download/file?${new URLSearchParams({ volume, inode, name: display(name) })}`;
}

/** @param {{volume: string, names: string[], name: string, mayWrite: boolean}} props */
function Versions({ volume, names, name, mayWrite }) {
  const loaded = useLoad(() => versionsOf(volume, [...names, name]), [], 0);
  const rows = useLocalPages(loaded, { pageSize: VERSIONS_PER_PAGE });
  const placeOf = ({ snapshot }) => snapshot ?? "the volume";
  const columns = [
    {
      title: "Last seen in",
      cell: ({ snapshot, attributes }) => [
        snapshot ? h(Name, { text: snapshot }) : "The volume",
        h(
          "div",
          { class: "muted phone-only" },
          h(Time, { millis: attributes.modifyTimeNanos / 1e6 }),
          `, ${size(attributes.sizeBytes)}`,
        ),
      ],
    },
    {
      title: "Size",
      kind: "number optional",
      cell: ({ attributes }) => size(attributes.sizeBytes),
    },
    {
      title: "Modified",
      kind: "optional",
      cell: ({ attributes }) => h(Time, { millis: attributes.modifyTimeNanos / 1e6 }),
    },
    actionsColumn((version) => [
      h(IconButton, {
        label: `Download from ${placeOf(version)}`,
        ...downloads(display(name), () => linkOf(version.source, names, name)),
      }),
      version.snapshot &&
        mayWrite &&
        h(IconButton, {
          label: `Put back from ${version.snapshot}`,
          icon: "undo",
          onClick: () => showCopyBack(version.source, names, name),
        }),
    ]),
  ];
  return [
    h(Table, { rows, columns, empty: { icon: "file", title: "The file is gone" } }),
    command(
      "With the versions in backups",
      "history",
      `${volume}:${directoryOf(names)}${typed(name)}`,
      "--schedule",
      "default",
    ),
    h(
      "p",
      { class: "muted" },
      "That is for a swarm's manager. Elsewhere, give --repo and --repo-key-file instead of --schedule.",
    ),
  ];
}

/**
 * Each version of a file once, the newest first. Every write sets the change time.
 * @param {string} volume
 * @param {string[]} path
 */
async function versionsOf(volume, path) {
  const { snapshots } = await call("VolumeSnapshots/List", { volume });
  const versions = new Map();
  for (const snapshot of [undefined, ...snapshots.reverse().map(({ name }) => name)]) {
    const source = snapshot ? `${volume}@${snapshot}` : volume;
    const attributes = await lookUp(source, path).catch((error) => {
      if (!ABSENT.includes(error.code)) {
        throw error;
      }
    });
    if (attributes && isRegular(attributes)) {
      const { inode, changeTimeNanos, modifyTimeNanos, sizeBytes } = attributes;
      const key = [inode, changeTimeNanos, modifyTimeNanos, sizeBytes];
      versions.set(key.join(), versions.get(key.join()) ?? { source, snapshot, attributes });
    }
  }
  return [...versions.values()];
}

/** The commands read the escapes of bytes that are not UTF-8. */
const typed = (name) => decode(name) ?? display(name);

/** @param {string[]} names */
const directoryOf = (names) => `/${names.map((name) => `${typed(name)}/`).join("")}`;

const command = (label, ...words) =>
  h(Command, { label, text: shellLine(["trivet", "volume", "files", ...words]) });

/**
 * @param {string} source VOLUME@SNAPSHOT
 * @param {string[]} names the directory's path
 * @param {string} name of a file or directory in it
 */
function showCopyBack(source, names, name) {
  const directory = directoryOf(names);
  const from = `${source}:${directory}${typed(name)}`;
  showResult(`Put ${display(name)} back`, [
    h("p", { class: "muted" }, "Use the command line. It replaces files of the same name."),
    command(
      "If the volume is shared or not mounted",
      "cp",
      "-r",
      "--same-owner",
      from,
      `${source.split("@")[0]}:${directory}`,
    ),
    command(
      "Otherwise, as root on the server that has it mounted",
      "cp",
      "-r",
      "--same-owner",
      from,
      `MOUNTPOINT${directory}`,
    ),
  ]);
}

/**
 * @param {string} volume
 * @param {string[]} names the directory's path
 */
function showFileCommands(volume, names) {
  const directory = `${volume}:${directoryOf(names)}`;
  showResult("Change files", [
    h("p", { class: "muted" }, "Use the command line. The volume must be shared, or not mounted."),
    command("Upload to this directory", "cp", "-r", "FILE", directory),
    command("Delete from it", "rm", `${directory}NAME`),
  ]);
}

/**
 * @param {string} volume
 * @param {string[]} names the directory's path
 * @param {string} filter a prefix of the entries' names
 * @param {string} [after] the last name of the previous page
 */
async function listDirectory(volume, names, filter, after) {
  const { inode } = await lookUp(volume, names);
  const prefix = atob(encode(filter));
  const afterName = after ?? btoa(lastNameBefore(prefix));
  const { entries, more } = await call("Volumes/ReadDirectory", {
    volume,
    inode,
    afterName,
    limit: PAGE_SIZE,
  });
  const rows = entries.filter(({ name }) => atob(name).startsWith(prefix));
  return { rows, next: more && rows.length === entries.length && rows.at(-1).name };
}

/**
 * The attributes at a path. Of the root it has only the inode.
 * @param {string} volume
 * @param {string[]} names
 */
async function lookUp(volume, names) {
  let attributes = { inode: ROOT_INODE };
  for (const name of names) {
    ({ attributes } = await call("Volumes/Lookup", { volume, parent: attributes.inode, name }));
  }
  return attributes;
}

/** @param {string} prefix one character for each byte */
function lastNameBefore(prefix) {
  if (!prefix) {
    return "";
  }
  const lastByte = String.fromCharCode(Math.max(0, prefix.charCodeAt(prefix.length - 1) - 1));
  return (prefix.slice(0, -1) + lastByte).padEnd(MAX_NAME_BYTES, "\xff");
}
