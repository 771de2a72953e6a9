// The state of the cluster and of the login, which every page shares.
import { post } from "./api.js";
import { refresh } from "./load.js";
import { Store } from "./store.js";

const POLL_MILLIS = 2_000;
/** A hidden tab polls only to keep its token alive. */
const HIDDEN_POLL_MILLIS = 60_000;
const TIMEOUT_MILLIS = 10_000;

/**
 * The last Overview of console.proto, and the error if the latest poll failed.
 * @type {Store<{overview?: import("./api.js").Message, error?: Error}>}
 */
export const cluster = new Store({});

/** @param {import("./api.js").Message} [standby] the field of the cluster's status */
export const isStandby = (standby) => Boolean(standby) && standby.phase !== "PROMOTED";

let timer;
let latestPoll = 0;

/** @param {typeof cluster.value} state */
const isDown = ({ overview, error }) => Boolean(error) || overview?.verdict?.hasQuorum === false;

/** Polls now, and from then on. */
export async function pollCluster() {
  clearTimeout(timer);
  const poll = ++latestPoll;
  const state = await post("api/Console/GetOverview", {}, TIMEOUT_MILLIS).then(
    (overview) => ({ overview }),
    (error) => ({ overview: cluster.value.overview, error }),
  );
  if (poll !== latestPoll) {
    return;
  }
  const hasRecovered = isDown(cluster.value) && !isDown(state);
  cluster.set(state);
  if (hasRecovered) {
    refresh();
  }
  timer = setTimeout(pollCluster, document.hidden ? HIDDEN_POLL_MILLIS : POLL_MILLIS);
}

document.addEventListener("visibilitychange", () => document.hidden || pollCluster());

/**
 * @param {string} user
 * @param {string} password
 */
export async function logIn(user, password) {
  await post("login", { name: user, password }).catch((error) => {
    throw error.code === "OUTCOME_UNKNOWN" ? new Error("The login timed out. Try again.") : error;
  });
  await pollCluster();
}

export async function logOut() {
  try {
    await post("logout");
  } finally {
    await pollCluster();
  }
}
