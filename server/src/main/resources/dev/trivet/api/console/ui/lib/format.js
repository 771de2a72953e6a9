// Numbers, sizes and times for people. Every function also takes the API's 64-bit strings.

/** @typedef {number | string} Numeric */

const UNITS = ["B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"];
const COUNT = new Intl.NumberFormat("en");
const COMPACT = new Intl.NumberFormat("en", { notation: "compact", maximumSignificantDigits: 3 });
const RELATIVE = new Intl.RelativeTimeFormat("en");
const PERIODS = [
  ["day", 86_400_000],
  ["hour", 3_600_000],
  ["minute", 60_000],
];

/** @param {Numeric} value */
export const count = (value) => COUNT.format(value);

/** @param {number} value */
export const compact = (value) => COMPACT.format(Math.round(value * 100) / 100);

/**
 * @param {Numeric} value
 * @param {string} noun in the singular
 */
export const plural = (value, noun) => `${count(value)} ${noun}${Number(value) === 1 ? "" : "s"}`;

/** @param {Numeric} bytes */
export function size(bytes) {
  let value = Number(bytes);
  let unit = 0;
  while (value >= 1024) {
    value /= 1024;
    unit++;
  }
  return `${Number(value.toFixed(unit > 0 && value < 100 ? 1 : 0))} ${UNITS[unit]}`;
}

/**
 * A size that parseSize reads back without loss.
 * @param {Numeric} bytes
 */
export function exactSize(bytes) {
  const isWhole = (_, i) => i === 0 || (bytes > 0 && Number(bytes) % 1024 ** i === 0);
  const unit = UNITS.slice(0, -1).findLastIndex(isWhole);
  return `${Number(bytes) / 1024 ** unit} ${UNITS[unit]}`;
}

/**
 * Reads a size as the command line does: 10g, 10 GB and 10GiB are the same. Nothing is 0.
 * @param {string} text
 */
export function parseSize(text) {
  const parts = /^(\d+(?:\.\d+)?)\s*(?:([kmgtp])i?)?b?$/.exec(text.trim().toLowerCase() || "0");
  const bytes =
    parts && Math.ceil(parts[1] * 1024 ** (parts[2] ? "kmgtp".indexOf(parts[2]) + 1 : 0));
  if (!Number.isSafeInteger(bytes)) {
    throw new Error("Enter a size such as 500 MiB or 10 GiB, below 8 PiB.");
  }
  return String(bytes);
}

/**
 * Reads a whole number. Nothing is 0.
 * @param {string} text
 * @param {string} label of its field, for the error
 */
export function parseCount(text, label) {
  if (!/^\d{0,9}$/.test(text.trim())) {
    throw new Error(`${label}: enter a whole number such as 7, or leave the field empty.`);
  }
  return Number(text);
}

/**
 * For example 2026-01-05 14:30:00 UTC.
 * @param {Numeric} millis since the epoch
 */
export function utcTime(millis) {
  const iso = new Date(Number(millis)).toJSON();
  return iso ? iso.replace("T", " ").replace(/\.\d+Z/, " UTC") : "never";
}

/** @param {number} seconds */
export function duration(seconds) {
  if (seconds < 1) {
    return `${compact(seconds * 1000)} ms`;
  }
  const hours = seconds / 3600;
  if (hours >= 2) {
    return hours < 48 ? `${compact(hours)} hours` : `${compact(hours / 24)} days`;
  }
  return seconds < 120 ? `${compact(seconds)} s` : `${count(Math.round(seconds / 60))} min`;
}

/** @param {Numeric} millis since the epoch */
export function relativeTime(millis) {
  const difference = Number(millis) - Date.now();
  const period = PERIODS.find(([, length]) => Math.abs(difference) >= length);
  return period ? RELATIVE.format(Math.round(difference / period[1]), period[0]) : "just now";
}
