// What a standby holds, and its promotion.
import { h } from "preact";
import { Badge, Button, Card, Facts, Name, Time } from "../components/basics.js";
import { showForm } from "../components/dialog.js";
import { call } from "../lib/api.js";
import { isStandby, pollCluster } from "../lib/cluster.js";
import { duration, utcTime } from "../lib/format.js";

/** @typedef {import("../lib/api.js").Message} Message */

/** @param {Message} standby a StandbyStatus */
function promote({ takenMillis }) {
  showForm({
    title: "Promote this standby",
    text:
      `It will accept writes, starting from the data of ${utcTime(takenMillis)}, and never ` +
      "follow the repository again. This does not stop the primary cluster: make sure that no " +
      "application still writes to it.",
    action: "Promote",
    confirmName: "promote",
    async submit() {
      await call("Standby/Promote", {});
      await pollCluster();
      return "This cluster now accepts writes.";
    },
  });
}

/** @param {{standby: Message, isAdmin: boolean}} props a StandbyStatus */
export function Standby({ standby, isAdmin }) {
  const { backupId, pendingBackupId, follower } = standby;
  const held = [
    ["Backup", backupId ? h(Name, { text: backupId }) : "None"],
    ["Primary cluster", h(Name, { text: standby.sourceClusterId })],
  ];
  if (!isStandby(standby)) {
    const items = [["Promoted", h(Time, { millis: standby.promotedMillis })], ...held];
    return h(Card, { title: "Former standby" }, h(Facts, { kind: "tiles", items }));
  }
  return h(
    Card,
    {
      title: "Standby",
      tools: backupId
        ? isAdmin && h(Button, { label: "Promote…", onClick: () => promote(standby) })
        : h(Badge, { tone: "warning" }, "No data yet"),
    },
    follower?.error &&
      h(
        "p",
        { class: "notice critical" },
        "The last update failed: ",
        h(Name, { text: follower.error }),
      ),
    h(Facts, {
      kind: "tiles",
      items: [
        backupId && ["Lag", duration(Math.round(standby.lagMillis / 1000))],
        ...held,
        pendingBackupId && ["Unfinished update", h(Name, { text: pendingBackupId })],
        follower && ["Repository", h(Name, { text: follower.location })],
        follower && ["Last checked", h(Time, { millis: follower.reportedMillis })],
      ].filter(Boolean),
    }),
  );
}
