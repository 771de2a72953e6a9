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
import { toastError } from "../components/toasts.js";
import { call, post } from "../lib/api.js";
import { visible } from "../lib/bytes.js";
import { cluster, endReason } from "../lib/cluster.js";
import { useLoad, useLocalPages } from "../lib/load.js";
import { replaceParams } from "../lib/router.js";

/** These can be granted without having been created. */
const BUILT_IN_ROLES = ["bucket-creator", "volume-creator", "unowned-storage", "viewer", "root"];

const SWARM_USERS = ["root", "volumes", "trivet-backups", "trivet-standby"];

const PRESENT_PASSWORD = {
  name: "present",
  label: "Present password",
  type: "password",
  required: true,
  autocomplete: "current-password",
};

const PASSWORD_FIELDS = [
  {
    name: "password",
    label: "Password",
    type: "password",
    required: true,
    autocomplete: "new-password",
  },
  {
    name: "repeated",
    label: "Repeat the password",
    type: "password",
    required: true,
    autocomplete: "new-password",
  },
];

const COLUMNS = [
  { title: "Name", cell: (user) => h(Entry, { text: user, icon: "user" }) },
  { title: "Roles", cell: (user) => h(RolesOf, { user }) },
  actionsColumn((user) => [
    h(IconButton, {
      label: `Grant a role to ${user}`,
      icon: "plus",
      onClick: () => grantRole(user).catch(toastError),
    }),
    h(IconButton, {
      label: `Change the password of ${user}`,
      icon: "lock",
      onClick: () => changePassword(user),
    }),
    h(IconButton, { label: `Delete ${user}`, icon: "trash", onClick: () => deleteUser(user) }),
  ]),
];

/** @param {{params: import("../lib/router.js").Params, overview: import("../lib/api.js").Message}} props */
export function UsersPage({ params: { filter }, overview }) {
  const users = useLoad(async () => (await call("Auth/UserList")).users, []);
  return [
    h(
      PageHeader,
      { title: "Users", note: "Who may log in, here and with every client." },
      h(Button, { label: "Create user", icon: "plus", kind: "primary", onClick: createUser }),
    ),
    !overview.isAuthEnabled &&
      h(
        "p",
        { class: "notice warning" },
        "Authentication is off, so everyone who reaches the cluster has every right. Create the user root, then run ",
        h("code", null, "trivet auth enable"),
        ".",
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
        rows: useLocalPages(users, { filter, textOf: String }),
        columns: COLUMNS,
        empty: filter ? NO_MATCH : { icon: "user", title: "No users" },
      }),
    ),
  ];
}

/** @param {{user: string}} props */
function RolesOf({ user }) {
  const { data, error } = useLoad(() => call("Auth/UserGet", { name: user }), [user]);
  if (!data?.roles.length) {
    return h(Muted, null, error?.message ?? (data ? "None" : "…"));
  }
  return data.roles.map((role) =>
    h(Chip, {
      text: role,
      removeLabel: `Revoke ${role} from ${user}`,
      onRemove: () => revokeRole(user, role),
    }),
  );
}

/** @param {Record<string, string>} values of PASSWORD_FIELDS */
function passwordOf({ password, repeated }) {
  if (password !== repeated) {
    throw new Error("The passwords differ.");
  }
  return password;
}

function createUser() {
  showForm({
    title: "Create a user",
    text: "A new user has no rights until it gets a role, a volume or a bucket.",
    fields: [{ name: "user", label: "Name", required: true }, ...PASSWORD_FIELDS],
    action: "Create",
    async submit(values) {
      const user = values.user.trim();
      await call("Auth/UserAdd", { name: user, password: passwordOf(values) });
      return `Created ${user}.`;
    },
  });
}

export const changeOwnPassword = () => changePassword(cluster.value.overview.user);

/** @param {string} user */
function changePassword(user) {
  const me = cluster.value.overview.user;
  showForm({
    title: `Change the password of ${user}`,
    fields: [user === me && PRESENT_PASSWORD, ...PASSWORD_FIELDS],
    warn: () =>
      SWARM_USERS.includes(user)
        ? `A swarm holds this password too, and would be locked out. There, run this instead: trivet swarm passwd ${user}`
        : undefined,
    action: "Change",
    async submit(values) {
      if (user === me) {
        // For a browser that was left logged in.
        await post("login", { name: user, password: values.present });
      }
      await call("Auth/UserChangePassword", { name: user, password: passwordOf(values) });
      if (user === me) {
        endReason.set("You have changed your password. Log in with the new one.");
      }
      return `Changed the password of ${user}.`;
    },
  });
}

/** @param {string} user */
async function grantRole(user) {
  const added = (await call("Auth/RoleList")).roles;
  const roles = [...added.filter((role) => !BUILT_IN_ROLES.includes(role)), ...BUILT_IN_ROLES];
  showForm({
    title: `Grant a role to ${user}`,
    fields: [
      {
        name: "index",
        label: "Role",
        type: "select",
        required: true,
        options: [["", "Choose a role"], ...roles.map((role, index) => [index, visible(role)])],
      },
    ],
    warn: ({ index }) =>
      roles[index] === "root" ? "This role allows everything, to all data and users." : undefined,
    action: "Grant",
    async submit({ index }) {
      await call("Auth/UserGrantRole", { user, role: roles[index] });
      return `Granted ${roles[index]} to ${user}.`;
    },
  });
}

/**
 * @param {string} user
 * @param {string} role
 */
function revokeRole(user, role) {
  showForm({
    title: `Revoke ${role} from ${user}?`,
    text: "The user loses the role's permissions at once.",
    action: "Revoke",
    async submit() {
      await call("Auth/UserRevokeRole", { name: user, role });
      return `Revoked ${role} from ${user}.`;
    },
  });
}

/** @param {string} user */
function deleteUser(user) {
  showForm({
    title: `Delete ${user}?`,
    text: "The user's sessions and access keys stop working, and its volumes and buckets pass to root.",
    confirmName: user,
    action: "Delete",
    async submit() {
      await call("Auth/UserDelete", { name: user });
      return `Deleted ${user}.`;
    },
  });
}
