// Who uses a volume.
import { h } from "preact";
import { Badge, Muted, Name } from "../components/basics.js";
import { count, plural } from "../lib/format.js";

/** @typedef {import("../lib/api.js").Message} Message */

const NAMES_IN_SUMMARY = 2;

/**
 * The services that use a volume, and the containers that belong to none.
 * @param {Message} volume
 * @returns {string[]}
 */
function workloadsOf({ mounts = [] }) {
  const all = mounts.flatMap(({ workloads }) => workloads);
  return [...new Set(all.map(({ service, container }) => service || container))];
}

/**
 * The text by which volumes are sorted and found.
 * @param {Message} volume
 */
export const usersText = (volume) => [...workloadsOf(volume), ...volume.holders].join(" ");

/**
 * A holder is "HOST, PROCESS".
 * @param {string} holder
 */
export const hostOf = (holder) => holder.split(", ")[0];

/** @param {Message} [mount] */
const hasLapsed = (mount) => Number(mount?.lapsedMillis ?? 0) > 0;

const lapsedBadge = () => [" ", h(Badge, { tone: "warning" }, "Lapsed")];

/** @param {{volume: Message}} props */
export function UsersSummary({ volume }) {
  return [h(UserNames, { volume }), volume.mounts?.some(hasLapsed) && lapsedBadge()];
}

/** @param {{volume: Message}} props */
function UserNames({ volume }) {
  const { holders } = volume;
  if (holders.length === 0) {
    return h("span", { class: "muted unbroken" }, "Not mounted");
  }
  const workloads = workloadsOf(volume);
  if (workloads.length === 0) {
    return h(Name, { text: holders.length === 1 ? holders[0] : plural(holders.length, "mount") });
  }
  const more = workloads.length - NAMES_IN_SUMMARY;
  const hosts = [...new Set(holders.map(hostOf))];
  return [
    h(Name, { text: workloads.slice(0, NAMES_IN_SUMMARY).join(", ") }),
    more > 0 && ` and ${count(more)} more`,
    h(
      Muted,
      null,
      " on ",
      h(Name, { text: hosts.length === 1 ? hosts[0] : plural(hosts.length, "server") }),
    ),
  ];
}

/**
 * One row for each container, or for a mount whose containers are not known.
 * @param {Message} volume
 */
export function mountRows({ holders, mounts }) {
  return holders.flatMap((holder, index) => {
    const workloads = mounts?.[index]?.workloads ?? [];
    const mount = { holder, isLapsed: hasLapsed(mounts?.[index]) };
    return workloads.length > 0 ? workloads.map((each) => ({ ...mount, ...each })) : [mount];
  });
}

const optionalName = (text) => (text ? h(Name, { text }) : h(Muted, null, "–"));

export const MOUNT_COLUMNS = [
  { title: "Service", cell: ({ service }) => optionalName(service) },
  { title: "Container", kind: "optional", cell: ({ container }) => optionalName(container) },
  {
    title: "Mounted by",
    cell: ({ holder, isLapsed }) => [h(Name, { text: holder }), isLapsed && lapsedBadge()],
  },
];
