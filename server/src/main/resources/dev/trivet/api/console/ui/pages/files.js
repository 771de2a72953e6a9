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
import { PAGE_SIZE, useLoad, usePages } from "../lib/load.js";
import { href, replaceParams } from "../lib/router.js";
import { shellLine } from "../lib/shell-words.js";

const ROOT_INODE = "1";
const MAX_NAME_BYTES = 255;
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
  const isRegular = ({ mode }) => (mode & TYPE_MASK) === REGULAR;
  const [live, snapshot] = volume.split("@");
  const record = useLoad(() => call("Volumes/GetVolume", { name: live }), [live]).data?.volume;
  const mayWrite = record && !record.isReadOnly;
  // An editor replaces a file under its name, so the inode in the list may be gone.
  async function linkOf(name) {
    const inode = await lookUp(volume, [...names, name]);
    return `download/file?${new URLSearchParams({ volume, inode, name: display(name) })}`;
  }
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
          ...downloads(display(name), () => linkOf(name)),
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
      from,
      `${source.split("@")[0]}:${directory}`,
    ),
    command(
      "Otherwise, on the server that has it mounted",
      "cp",
      "-r",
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
  const inode = await lookUp(volume, names);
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
 * The inode at a path.
 * @param {string} volume
 * @param {string[]} names
 */
async function lookUp(volume, names) {
  let inode = ROOT_INODE;
  for (const name of names) {
    ({ inode } = (await call("Volumes/Lookup", { volume, parent: inode, name })).attributes);
  }
  return inode;
}

/** @param {string} prefix one character for each byte */
function lastNameBefore(prefix) {
  if (!prefix) {
    return "";
  }
  const lastByte = String.fromCharCode(Math.max(0, prefix.charCodeAt(prefix.length - 1) - 1));
  return (prefix.slice(0, -1) + lastByte).padEnd(MAX_NAME_BYTES, "\xff");
}
