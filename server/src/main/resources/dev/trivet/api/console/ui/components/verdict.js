import { h } from "preact";
import { href } from "../lib/router.js";
import { Icon } from "./icon.js";

/** @typedef {import("../lib/api.js").Message} Message */

/** @param {Message} finding */
export const isDamage = ({ kind }) => kind === "DATA_LOST" || kind === "METADATA_DAMAGED";

/**
 * Sets the commands that a sentence quotes as code.
 * @param {string} text
 */
export function withCommands(text) {
  const parts = text.split(/'((?:trivet|etcdctl|docker) [^']+)'/);
  return parts.map((part, index) => (index % 2 === 1 ? h("code", null, part) : part));
}

/**
 * The answer to "is my data safe?".
 * @param {object} props
 * @param {string} props.level
 * @param {string} props.summary
 * @param {import("preact").ComponentChildren[]} props.details
 * @param {Message[]} [props.findings]
 * @param {boolean} [props.hasLink] adds links to the pages with the scrub, backups and services
 */
export function Verdict({ level, summary, details, findings = [], hasLink }) {
  const tone = level.toLowerCase();
  const link = findings.some(isDamage)
    ? "See what is affected"
    : findings.some(({ kind }) => kind.startsWith("BACKUP_")) && "See the backups";
  return h(
    "section",
    { class: `verdict ${tone}`, role: "status" },
    h(Icon, { icon: tone }),
    h(
      "div",
      null,
      h("strong", null, summary),
      details.map((line) => h("p", null, typeof line === "string" ? withCommands(line) : line)),
      hasLink && link && h("p", null, h("a", { href: href("maintenance") }, link)),
      hasLink &&
        findings.some(({ kind }) => kind === "SERVICE_AT_RISK" || kind === "TOO_FEW_MANAGERS") &&
        h("p", null, h("a", { href: href("services") }, "See the services")),
    ),
  );
}

/**
 * Takes the place of the verdict while the page's own node does not respond.
 * @param {{clusterStatus: Message}} props the last that it sent
 */
export function Offline({ clusterStatus: { answeringMember, members } }) {
  const links = members
    .filter((member) => member.name !== answeringMember && member.clientAddress)
    .map(({ name, clientAddress }) => [
      " ",
      h("a", { href: `${location.protocol}//${clientAddress}/ui/` }, name),
    ]);
  return h(Verdict, {
    level: "CRITICAL",
    summary: `${answeringMember}, which serves this page, does not respond.`,
    details: [
      ["What you see may be out of date.", links.length > 0 && " Try another node:", links],
    ],
  });
}
