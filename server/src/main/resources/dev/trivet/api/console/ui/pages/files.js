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
import { Command } from "../components/field.js";
import { NO_MATCH } from "../components/states.js";
import { actionsColumn, Table } from "../components/table.js";
import { call } from "../lib/api.js";
import { display, encode } from "../lib/bytes.js";
import { size } from "../lib/format.js";
import { PAGE_SIZE, usePages } from "../lib/load.js";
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
  const download = (name, inode) =>
    h(IconButton, {
      label: `Download ${name}`,
      icon: "download",
      href: `download/file?${new URLSearchParams({ volume, inode, name })}`,
      download: "",
    });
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
    actionsColumn(
      ({ name, attributes }) => isRegular(attributes) && download(display(name), attributes.inode),
    ),
  ];
  const [live, snapshot] = volume.split("@");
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

/**
 * @param {string} volume
 * @param {string[]} names the directory's path
 */
function showFileCommands(volume, names) {
  const directory = `${volume}:/${names.map((name) => `${display(name)}/`).join("")}`;
  const command = (label, ...words) =>
    h(Command, { label, text: shellLine(["trivet", "volume", "files", ...words]) });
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
  let inode = ROOT_INODE;
  for (const name of names) {
    ({ inode } = (await call("Volumes/Lookup", { volume, parent: inode, name })).attributes);
  }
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

/** @param {string} prefix one character for each byte */
function lastNameBefore(prefix) {
  if (!prefix) {
    return "";
  }
  const lastByte = String.fromCharCode(Math.max(0, prefix.charCodeAt(prefix.length - 1) - 1));
  return (prefix.slice(0, -1) + lastByte).padEnd(MAX_NAME_BYTES, "\xff");
}
