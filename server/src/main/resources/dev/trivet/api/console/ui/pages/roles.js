import { h } from "preact";
import {
  Button,
  Card,
  Entry,
  IconButton,
  Muted,
  PageHeader,
  Search,
} from "../components/basics.js";
import { Chip } from "../components/chip.js";
import { showForm } from "../components/dialog.js";
import { NO_MATCH } from "../components/states.js";
import { actionsColumn, Table } from "../components/table.js";
import { call } from "../lib/api.js";
import { display, encode, prefixOf, prefixRange } from "../lib/bytes.js";
import { useLoad, useLocalPages } from "../lib/load.js";
import { replaceParams } from "../lib/router.js";

/** @typedef {import("../lib/api.js").Message} Message */

const ACCESS = { READ: "Read", WRITE: "Write", READWRITE: "Read and write" };
const KINDS = { VOLUME: "Volumes", BUCKET: "Buckets", KEY: "Keys" };

const COLUMNS = [
  { title: "Name", cell: (role) => h(Entry, { text: role, icon: "shield" }) },
  {
    title: "Permissions",
    cell: (role) => (role === "root" ? h(Muted, null, "Everything") : h(PermissionsOf, { role })),
  },
  actionsColumn((role) => [
    role !== "root" &&
      h(IconButton, {
        label: `Grant a permission to ${role}`,
        icon: "plus",
        onClick: () => grant(role),
      }),
    h(IconButton, { label: `Delete ${role}`, icon: "trash", onClick: () => deleteRole(role) }),
  ]),
];

/** @param {{params: import("../lib/router.js").Params}} props */
export function RolesPage({ params: { filter } }) {
  const roles = useLoad(async () => (await call("Auth/RoleList")).roles, []);
  return [
    h(
      PageHeader,
      { title: "Roles", note: "Permissions for volumes, buckets and keys." },
      h(Button, { label: "Create role", icon: "plus", kind: "primary", onClick: createRole }),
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
        rows: useLocalPages(roles, { filter, textOf: String }),
        columns: COLUMNS,
        empty: filter ? NO_MATCH : { icon: "shield", title: "No roles" },
      }),
    ),
  ];
}

/** @param {{role: string}} props */
function PermissionsOf({ role }) {
  const { data, error } = useLoad(() => call("StorageAccess/GetRole", { role }), [role]);
  if (!data) {
    return h(Muted, null, error?.message ?? "…");
  }
  const chip = (text, method, request) =>
    h(Chip, {
      text,
      removeLabel: `Revoke from ${role}: ${text}`,
      onRemove: () => revoke(text, method, { role, ...request }),
    });
  const chips = [
    ...data.storagePermissions.map((permission) =>
      chip(describeStorage(permission), "StorageAccess/Revoke", { permission }),
    ),
    ...data.keyPermissions.map(({ permType, ...range }) =>
      chip(`${ACCESS[permType]} ${describeKeys(range)}`, "Auth/RoleRevokePermission", range),
    ),
  ];
  return chips.length > 0 ? chips : h(Muted, null, "None");
}

/**
 * @param {string} noun in the singular
 * @param {string} prefix
 */
const describePrefix = (noun, prefix) => (prefix ? `${noun}s ${prefix}…` : `all ${noun}s`);

/** @param {Message} permission */
function describeStorage({ kind, name, isPrefix, isWritable }) {
  const noun = kind.toLowerCase();
  return `${isWritable ? ACCESS.READWRITE : ACCESS.READ} ${isPrefix ? describePrefix(noun, name) : `${noun} ${name}`}`;
}

/** @param {{key: string, rangeEnd: string}} range */
function describeKeys(range) {
  const prefix = prefixOf(range);
  if (prefix !== null) {
    return describePrefix("key", prefix);
  }
  if (!range.rangeEnd) {
    return `key ${display(range.key)}`;
  }
  return `keys from ${display(range.key)}${range.rangeEnd === "AA==" ? "" : ` up to ${display(range.rangeEnd)}`}`;
}

function createRole() {
  showForm({
    title: "Create a role",
    fields: [{ name: "role", label: "Name", required: true }],
    action: "Create",
    async submit({ role }) {
      await call("Auth/RoleAdd", { name: role.trim() });
      return `Created ${role.trim()}.`;
    },
  });
}

/** @param {string} role */
function grant(role) {
  showForm({
    title: `Grant a permission to ${role}`,
    fields: [
      { name: "kind", label: "Applies to", type: "select", options: Object.entries(KINDS) },
      { name: "target", label: "Name or prefix", hint: "An empty prefix matches everything." },
      { name: "isPrefix", label: "Match every name that starts with this", type: "checkbox" },
      { name: "isWritable", label: "Allow writing as well as reading", type: "checkbox" },
    ],
    action: "Grant",
    async submit({ kind, target, isPrefix, isWritable }) {
      if (!target && !isPrefix) {
        throw new Error("Enter a name, or tick the box to match every name.");
      }
      if (kind === "KEY") {
        const range = isPrefix ? prefixRange(target) : { key: encode(target) };
        const perm = { permType: isWritable ? "READWRITE" : "READ", ...range };
        await call("Auth/RoleGrantPermission", { name: role, perm });
      } else {
        const permission = {
          kind,
          name: target.trim(),
          isPrefix: Boolean(isPrefix),
          isWritable: Boolean(isWritable),
        };
        await call("StorageAccess/Grant", { role, permission });
      }
      return `Granted the permission to ${role}.`;
    },
  });
}

/**
 * @param {string} description
 * @param {string} method
 * @param {Message} request
 */
function revoke(description, method, request) {
  showForm({
    title: `Revoke this permission from ${request.role}?`,
    text: description,
    action: "Revoke",
    async submit() {
      await call(method, request);
      return `Revoked the permission from ${request.role}.`;
    },
  });
}

/** @param {string} role */
function deleteRole(role) {
  showForm({
    title: `Delete ${role}?`,
    text: "Its users lose its permissions at once.",
    confirmName: role,
    action: "Delete",
    async submit() {
      await call("Auth/RoleDelete", { role });
      return `Deleted ${role}.`;
    },
  });
}
