// The nodes, the capacity, the last hour's activity and recent events.
// The shell puts the verdict above them.
import { h } from "preact";
import { useEffect } from "preact/hooks";
import { Badge, Card, Facts, Meter, Muted, Name, Time } from "../components/basics.js";
import { Capacity } from "../components/capacity.js";
import { ActivityCharts } from "../components/chart.js";
import { Moves, shareFacts } from "../components/shares.js";
import { Table } from "../components/table.js";
import { withCommands } from "../components/verdict.js";
import { call } from "../lib/api.js";
import { count, plural, size } from "../lib/format.js";
import { useLoad, useLocalPages } from "../lib/load.js";
import { hostOf } from "./mounts.js";

/** @typedef {import("../lib/api.js").Message} Message */

const EVENTS_PER_PAGE = 8;
const VOLUMES_NAMED = 5;
const ROLES = {
  VOTER: "Follower",
  LEARNER: "Learner",
  WAITING: "Waiting to join",
  EXPECTED: "Not started",
};
const EVENT_TONES = {
  LEADER_LOST: "critical",
  MEMBER_DOWN: "critical",
  ALARM_RAISED: "critical",
  LEADER_ELECTED: "ok",
  MEMBER_UP: "ok",
  ALARM_CLEARED: "ok",
};

/** @param {{overview: Message, error?: Error}} props */
export function OverviewPage({ overview: { status: current, capacity, seesAllStatus }, error }) {
  useEffect(() => {
    document.title = "Overview · Trivet";
  }, []);
  const canAsk = seesAllStatus && !error && current.verdict.hasQuorum;
  const newestIndex = Math.max(...current.members.map((member) => member.appliedIndex));
  // A node that is back without its data is listed beside its former self.
  const isReplaced = (member) =>
    !member.isReachable &&
    current.members.some(
      (other) => other !== member && other.name === member.name && other.role === "WAITING",
    );
  const members = current.members
    .filter((member) => !isReplaced(member))
    .toSorted((a, b) => a.name.localeCompare(b.name));
  return [
    h("h1", { class: "visually-hidden" }, "Overview"),
    h(
      "div",
      { class: error ? "grid stale" : "grid" },
      members.map((member) => h(NodeCard, { member, newestIndex, layout: current.layout, canAsk })),
    ),
    current.layout && h(Moves, { layout: current.layout }),
    h(Capacity, { capacity, space: current.space, isSpread: Boolean(current.layout) }),
    h(ActivityCharts),
    h(Events, { node: current.answeringMember }),
    h(
      "p",
      { class: "muted footnote" },
      `Cluster ${current.clusterId} · term ${count(current.term)} · revision ${count(current.revision)} · feature level ${current.featureLevel}`,
    ),
  ];
}

/** @param {{member: Message, newestIndex: number, layout?: Message, canAsk: boolean}} props */
function NodeCard({ member, newestIndex, layout, canAsk }) {
  const isMember = member.role === "VOTER" || member.role === "LEARNER";
  const share = isMember && layout?.members.find((each) => each.member.name === member.name);
  const isDown = isMember && !member.isReachable;
  const badge = isDown
    ? h(Badge, { tone: "critical" }, "Unreachable")
    : h(
        Badge,
        { tone: member.isLeader ? "accent" : "neutral" },
        member.isLeader ? "Leader" : ROLES[member.role],
      );
  const lag = newestIndex - member.appliedIndex;
  const lost = Math.min(member.missingExtents, member.lostExtents);
  const toCopy = member.missingExtents - lost;
  const used = member.diskTotalBytes - member.diskAvailableBytes;
  const known = (value) => (member.isReachable ? value : h(Muted, null, "Unknown"));
  return h(
    Card,
    { title: member.name || "New member", tools: badge },
    h(Facts, {
      items: [
        ["Address", member.clientAddress || member.peerAddress],
        ["Version", known(member.version || h(Muted, null, "Not reported"))],
        ["Lag", known(lag > 0 ? `${count(lag)} ${lag === 1 ? "entry" : "entries"}` : "None")],
        member.zone && ["Zone", member.zone],
        ...(share ? shareFacts(share) : []),
        toCopy > 0 && ["Still to copy", plural(toCopy, "extent")],
        lost > 0 && ["Lost", h("span", { class: "critical toned" }, plural(lost, "extent"))],
        [
          "Disk",
          known(`${size(member.diskAvailableBytes)} left of ${size(member.diskTotalBytes)}`),
        ],
      ],
    }),
    isDown && canAsk
      ? h(NodeLoss, { name: member.name })
      : h(Meter, { fraction: used / member.diskTotalBytes || 0, label: "Disk use" }),
  );
}

/**
 * The server of a node that is down, what is mounted there, and how to replace it.
 * @param {{name: string}} props
 */
function NodeLoss({ name }) {
  async function load() {
    const host = (await call("Services/Check")).servers.find(({ member }) => member === name);
    const all = host ? (await call("Volumes/ListVolumes")).volumes : [];
    const held = all.filter(({ holders }) => holders.map(hostOf).includes(host.hostname));
    return { host, volumes: held.map((volume) => volume.name) };
  }
  const { data } = useLoad(load, [name]);
  if (!data) {
    return null;
  }
  const { host, volumes } = data;
  const more = volumes.length - VOLUMES_NAMED;
  return h(
    "p",
    { class: "notice warning node-loss" },
    host && ["Its server is ", h(Name, { text: host.hostname }), ". "],
    volumes.length > 0 && [
      "Still mounted there: ",
      h(Name, { text: volumes.slice(0, VOLUMES_NAMED).join(", ") }),
      more > 0 ? ` and ${count(more)} more. ` : ". ",
    ],
    withCommands(
      host
        ? `If it is lost for good, run 'trivet swarm replace-server ${name} SERVER'.`
        : `If its disk is lost, start it with an empty one, and run 'trivet cluster add ${name}'.`,
    ),
  );
}

/** @param {{node: string}} props */
function Events({ node }) {
  const loaded = useLoad(async () => (await call("Monitor/GetEvents")).events, []);
  const describe = ({ kind, text }) =>
    h("span", { class: `event ${EVENT_TONES[kind] ?? "neutral"}` }, h(Name, { text }));
  return h(
    Card,
    { title: "Recent events", tools: h(Muted, null, `As seen by ${node}`) },
    h(Table, {
      rows: useLocalPages(loaded, { pageSize: EVENTS_PER_PAGE }),
      columns: [
        { title: "Event", cell: describe },
        { title: "When", kind: "number", cell: (row) => h(Time, { millis: row.timeMillis }) },
      ],
      empty: { icon: "overview", title: "Nothing has happened yet" },
    }),
  );
}
