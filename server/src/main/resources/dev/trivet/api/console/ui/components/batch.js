// Actions on many items, some of which may fail.
import { h } from "preact";
import { visible } from "../lib/bytes.js";
import { count, plural } from "../lib/format.js";
import { Name } from "./basics.js";
import { showResult } from "./dialog.js";

const MAX_LISTED_FAILURES = 100;
/** After one of these, the remaining items would fail too, each after a long wait. */
const FATAL_CODES = ["OFFLINE", "NO_LEADER", "OUTCOME_UNKNOWN", "INVALID_AUTH_TOKEN"];

/** Counts what an action has done so far, and reports the result. */
export class Batch {
  #done = 0;
  #failed = 0;
  /** @type {{item: string, message: string}[]} */
  #failures = [];
  #isFatal = false;
  #isIncomplete = false;
  #verb;
  #noun;
  #task;

  /**
   * @param {string} verb in the past tense, such as "Deleted"
   * @param {string} noun in the singular
   * @param {import("./dialog.js").Task} task
   */
  constructor(verb, noun, task) {
    this.#verb = verb;
    this.#noun = noun;
    this.#task = task;
  }

  /** Call it before each further step. False once the dialog is closed or the cluster is gone. */
  mayContinue() {
    this.#isIncomplete ||= this.#isFatal || this.#task.isCancelled();
    return !this.#isIncomplete;
  }

  succeed() {
    this.#done++;
    this.#task.showProgress(`${this.#summary()} so far…`);
  }

  /**
   * @param {string} item
   * @param {Error & {code?: string}} error
   */
  fail(item, { code, message }) {
    this.#failed++;
    this.#isFatal ||= FATAL_CODES.includes(code);
    if (this.#failures.length < MAX_LISTED_FAILURES) {
      this.#failures.push({ item, message });
    }
  }

  /**
   * Runs a step for each item, one at a time. A step that throws is that item's failure.
   * @template T
   * @param {T[]} items
   * @param {(item: T) => string} nameOf
   * @param {(item: T) => Promise<void>} step counts its own successes
   */
  async forEach(items, nameOf, step) {
    for (const item of items) {
      if (this.mayContinue()) {
        await step(item).catch((error) => this.fail(nameOf(item), error));
      }
    }
  }

  /** Returns the notice of a complete success. Any other result is shown in a dialog. */
  finish() {
    if (this.#failed === 0 && this.#done === 0) {
      throw new Error(`${this.#verb} nothing: there was no ${this.#noun} left for that.`);
    }
    if (this.#failed === 0 && !this.#isIncomplete) {
      return `${this.#summary()}.`;
    }
    const unlisted = this.#failed - this.#failures.length;
    const failure = ({ item, message }) =>
      h("li", null, h("strong", null, h(Name, { text: item })), h("p", null, visible(message)));
    showResult(
      `${this.#summary()}${this.#failed > 0 ? `, ${count(this.#failed)} failed` : ""}`,
      this.#isIncomplete &&
        h("p", { class: "notice warning" }, "The action stopped early. The rest was not tried."),
      this.#failed > 0 && h("ul", { class: "failures" }, this.#failures.map(failure)),
      unlisted > 0 && h("p", { class: "muted" }, `${count(unlisted)} more failed.`),
    );
  }

  #summary() {
    return `${this.#verb} ${plural(this.#done, this.#noun)}`;
  }
}

/**
 * The submit function of a form that makes one call for each item. A single item's error is shown
 * in the form.
 * @template T
 * @param {object} spec
 * @param {T[]} spec.items
 * @param {string} spec.verb in the past tense
 * @param {string} spec.noun in the singular
 * @param {(item: T) => string} [spec.nameOf] by default the item itself
 * @param {(item: T) => Promise<unknown>} run
 * @returns {import("./dialog.js").FormSpec["submit"]}
 */
export function submitEach({ items, verb, noun, nameOf = String }, run) {
  return async (_, task) => {
    if (items.length === 1) {
      await run(items[0]);
      return `${verb} ${nameOf(items[0])}.`;
    }
    const batch = new Batch(verb, noun, task);
    await batch.forEach(items, nameOf, (item) => run(item).then(() => batch.succeed()));
    return batch.finish();
  };
}

/**
 * What a dialog calls its items, and what the user types to confirm: the name, or their number.
 * @param {string[]} names
 * @param {string} noun in the singular
 */
export const nameOrCount = (names, noun) =>
  names.length === 1 ? names[0] : plural(names.length, noun);
