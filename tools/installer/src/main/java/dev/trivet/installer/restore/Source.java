package dev.trivet.installer.restore;

/**
 * The state that a user asks for.
 *
 * @param text a name, an ID, "latest" or one of the {@link Times}
 */
public record Source(Kind kind, String text) {
  /** Where the state is. */
  public enum Kind {
    PRESENT,
    SNAPSHOT,
    BACKUP,
    /** A snapshot or a backup, whichever is the newest up to a time. */
    EITHER,
    /** Each volume's state that was removed or replaced last. */
    TRASH
  }
}
