// Whether each service of the swarm survives its server, and if not, why and what to do.
import { h } from "preact";
import { Badge, Card, Entry, Muted, Name, PageHeader, Search } from "../components/basics.js";
import { Drills } from "../components/drills.js";
import { NO_MATCH } from "../components/states.js";
import { Table } from "../components/table.js";
import { withCommands } from "../components/verdict.js";
import { call } from "../lib/api.js";
import { plural } from "../lib/format.js";
import { useLoad, useLocalPages } from "../lib/load.js";
import { href, replaceParams } from "../lib/router.js";

/** @typedef {import("../lib/api.js").Message} Message */

const POLL_MILLIS = 5_000;
const VOLUMES_IN_A_ROW = 3;

/** By state: the badge's tone and text, and what stands in place of causes. */
const STATES = {
  AT_RISK: ["warning", "At risk"],
  UNCHECKED: ["neutral", "Unknown", "A server that it may run on has not reported."],
  SURVIVES: ["ok", "Survives"],
  MARKED_LOCAL: ["neutral", "Local", "It is marked as meant to stay on its server."],
  GLOBAL: ["neutral", "Global", "It runs on every server, and does not move."],
  STOPPED: ["neutral", "Stopped", "It has no replicas."],
};

const NO_SERVICES = {
  icon: "services",
  title: "No services",
  text: "The swarm's services appear here. Trivet's own are left out.",
};

const NO_REPORTS = {
  icon: "services",
  title: "No swarm has reported",
  text: "The volume driver's agents report within a minute, once an upgrade is finalized and the driver's user has the role volume-driver.",
};

const COLUMNS = [
  { title: "Service", cell: ({ name }) => h(Entry, { text: name, icon: "services" }) },
  {
    title: "If its server is lost",
    cell: ({ state }) => h(Badge, { tone: STATES[state][0] }, STATES[state][1]),
  },
  { title: "Details", cell: (service) => h(Details, { service }) },
];

/** @param {string} text starts in lower case, and has no period */
const sentence = (text) => withCommands(`${text[0].toUpperCase()}${text.slice(1)}.`);

/** @param {{params: import("../lib/router.js").Params}} props */
export function ServicesPage({ params: { filter } }) {
  const { data: check, error } = useLoad(() => call("Services/Check"), [], POLL_MILLIS);
  const textOf = ({ name, volumes }) => [name, ...volumes].join(" ");
  const rows = useLocalPages({ data: check?.services, error }, { filter, textOf });
  return [
    h(PageHeader, {
      title: "Services",
      note: "Whether each service of the swarm would come back on another server, with its data.",
    }),
    check && h(Notices, { check }),
    check && h(Drills, check),
    h(
      "div",
      { class: "services" },
      h(
        Card,
        {
          tools: h(Search, {
            label: "Filter by service or volume",
            value: filter,
            onChange: (text) => replaceParams({ filter: text }),
          }),
        },
        h(Table, {
          rows,
          columns: COLUMNS,
          empty: filter ? NO_MATCH : check?.servers.length > 0 ? NO_SERVICES : NO_REPORTS,
        }),
      ),
    ),
  ];
}

/** @param {{check: Message}} props */
function Notices({ check: { managers, unreportedServers, omittedServices } }) {
  const notice = (...content) => h("p", { class: "notice warning" }, ...content);
  return [
    managers && notice(sentence(managers.text), " ", sentence(managers.nextStep)),
    unreportedServers.length > 0 &&
      notice(
        "There is no complete report from ",
        h(Name, { text: unreportedServers.join(", ") }),
        ", so some causes may be missing.",
      ),
    omittedServices > 0 && notice(`${plural(omittedServices, "service")} did not fit the report.`),
  ];
}

/** @param {{service: Message}} props */
function Details({ service: { state, causes, volumes, isAlerting, spares } }) {
  const own = causes.filter(({ kind }) => kind !== "FEW_MANAGERS");
  const more = volumes.length - VOLUMES_IN_A_ROW;
  const note = (...content) => h("p", null, h(Muted, null, ...content));
  const volumeLink = (name, index) => [
    index > 0 && ", ",
    h("a", { href: href("volume", { name }) }, h(Name, { text: name })),
  ];
  return h(
    "div",
    { class: "details" },
    STATES[state][2] && note(STATES[state][2]),
    own.map(({ text, nextStep }) =>
      h(
        "p",
        { class: "cause" },
        h("span", null, sentence(text)),
        h(Muted, null, sentence(nextStep)),
      ),
    ),
    own.length < causes.length && h("p", null, "The swarm has too few managers."),
    state === "AT_RISK" &&
      own.length > 0 &&
      !isAlerting &&
      note("It raises no alert, because it is older than this check."),
    volumes.length > 0 &&
      note(
        "On Trivet: ",
        volumes.slice(0, VOLUMES_IN_A_ROW).map(volumeLink),
        more > 0 && ` and ${more} more`,
      ),
    spares && h(Spares, spares),
    state === "SURVIVES" && volumes.length === 0 && note("It keeps no data on its server."),
  );
}

/** @param {{holder: string, ready: string[]}} props */
function Spares({ holder, ready }) {
  return h(
    "p",
    null,
    holder ? ["Runs on ", h(Name, { text: holder }), ". "] : "No server has its volumes. ",
    ready.length > 0
      ? ["Spares are ready on ", h(Name, { text: ready.join(", ") }), "."]
      : "No spare is ready.",
  );
}
