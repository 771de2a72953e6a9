package dev.trivet.state;

import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.layout.Layout;
import dev.trivet.store.Rows;

/**
 * Whether this node holds an extent's bytes. The result only decides whether a row goes into the
 * node-local table of missing extents, never what a command does. Called on the apply thread, so it
 * must do no more I/O than to look up one file's name.
 */
@FunctionalInterface
public interface ExtentPresence {
  boolean isHere(ExtentId id);

  /** Whether this node must keep the extent. */
  default boolean belongsHere(Rows rows, ExtentId id) {
    return true;
  }

  /** The same disk for a member that keeps only what the layout assigns to its name. */
  default ExtentPresence ofMember(String name) {
    ExtentPresence disk = this;
    return new ExtentPresence() {
      @Override
      public boolean isHere(ExtentId id) {
        return disk.isHere(id);
      }

      @Override
      public boolean belongsHere(Rows rows, ExtentId id) {
        return Layout.isStoredBy(rows, id, name);
      }
    };
  }
}
