package dev.trivet.store;

import java.io.IOException;
import java.nio.file.Path;

/** Stores on real tables, but for how these give space back. */
public final class HandReclaimed {
  private HandReclaimed() {}

  /** How space is given back. */
  public interface Reclaim {
    void run();

    /** The tables are to be closed. */
    default void stop() {}
  }

  /** Opens the store in a directory, creating it if the directory is empty. */
  public static Store open(Path directory, Reclaim reclaim) {
    StoreLocation home = new StoreLocation.OnDisk(directory, StoreOptions.DEFAULT, _ -> {});
    return Store.open(directory, StoreOptions.DEFAULT, new Around(home, reclaim));
  }

  private record Around(StoreLocation home, Reclaim reclaim) implements StoreLocation {
    @Override
    public OpenTables open() {
      return new Tables(home.open(), reclaim);
    }

    @Override
    public void replaceWith(Path checkpoint) throws IOException {
      home.replaceWith(checkpoint);
    }

    @Override
    public void clear() throws IOException {
      home.clear();
    }
  }

  private record Tables(OpenTables real, Reclaim reclaim) implements OpenTables {
    @Override
    public Rows newest() {
      return real.newest();
    }

    @Override
    public ReadView view(Runnable onClose) {
      return real.view(onClose);
    }

    @Override
    public Writes begin() {
      return real.begin();
    }

    @Override
    public void flush() {
      real.flush();
    }

    @Override
    public void checkpoint(Path target) {
      real.checkpoint(target);
    }

    @Override
    public void reclaim(long spareBytes) {
      reclaim.run();
    }

    @Override
    public void stopReclaiming() {
      reclaim.stop();
    }

    @Override
    public Store.Size size() {
      return real.size();
    }

    @Override
    public void close() {
      real.close();
    }
  }
}
