import { h } from "preact";
import { count, duration, size } from "../lib/format.js";
import { Card, Facts, Meter } from "./basics.js";

/** @typedef {import("../lib/api.js").Message} Message */

const PARTITIONS = 256;

/** Rounds up, so that only an empty member shows 0. */
const percent = (partitions) => `${Math.ceil((100 * partitions) / PARTITIONS)}%`;

/**
 * The rows of a node's card about its share of the data.
 * @param {Message} share a MemberShare
 */
export function shareFacts(share) {
  const { member, partitions, targetPartitions, heldBytes, isDrained, isLossHealable } = share;
  return [
    ["Share", `${percent(partitions)} of the data, ${size(heldBytes)}`],
    targetPartitions !== partitions && ["Target", percent(targetPartitions)],
    member.isDraining && ["State", isDrained ? "Drained: it can be removed" : "Draining"],
    member.isAway &&
      !member.isDraining && ["State", partitions > 0 ? "Away" : "Away: others hold its data"],
    member.isFull && ["Moves", "It has no room for more"],
    partitions > 0 && isLossHealable === false && ["If lost", "Its copies cannot be rebuilt"],
  ];
}

/**
 * The progress of moves. Nothing while the layout is at rest.
 * @param {{layout: Message}} props a LayoutStatus
 */
export function Moves({ layout: { movesDone, movesLeft, bytesLeft, secondsLeft, blockedReason } }) {
  const total = movesDone + movesLeft;
  return (
    movesLeft > 0 &&
    h(
      Card,
      { title: "Moving data" },
      h(Facts, {
        items: [
          ["Moves", `${count(movesDone)} of ${count(total)} done`],
          ["Still to copy", size(bytesLeft)],
          Number(secondsLeft) > 0 && ["Time left", `About ${duration(Number(secondsLeft))}`],
          blockedReason && ["Blocked", h("span", { class: "warning toned" }, blockedReason)],
        ],
      }),
      h(Meter, { fraction: movesDone / total, label: "Moves done", isProgress: true }),
    )
  );
}
