package dev.trivet.chaos.environment;

import java.io.IOException;
import java.util.List;
import java.util.Map;

/** Nodes without processes: what is done to them is noted, or refused. */
public final class MadeUpNodes extends Unconnected {
  public MadeUpNodes(One... nodes) {
    super(List.of(nodes));
  }

  /** One of them; it runs, pauses and fails as a test says. */
  public static final class One implements Node {
    private final String name;
    private final String endpoint;
    private boolean isRunning;
    private boolean isStill;
    private int refusals;
    private int silences;

    /**
     * @param refusals how often it cannot be started or stopped before it can
     */
    public One(String name, String endpoint, int refusals) {
      this.name = name;
      this.endpoint = endpoint;
      this.refusals = refusals;
    }

    /** From now on it cannot be started, stopped or let go on, this often. */
    public void refuseNext(int times) {
      refusals = times;
    }

    /** From now on nobody can tell whether it runs, this often. */
    public void staySilent(int times) {
      silences = times;
    }

    private void reject(String what) throws IOException {
      if (refusals > 0) {
        refusals--;
        throw new IOException(name + " refuses to " + what);
      }
    }

    @Override
    public String name() {
      return name;
    }

    @Override
    public String endpoint() {
      return endpoint;
    }

    @Override
    public boolean isRunning() {
      if (silences > 0) {
        silences--;
        throw new IllegalStateException("nobody says whether " + name + " runs");
      }
      return isRunning;
    }

    @Override
    public String notReady() {
      return isRunning() ? "" : "it does not run";
    }

    @Override
    public void start() throws IOException {
      reject("start");
      isRunning = true;
    }

    @Override
    public void kill() {
      isRunning = false;
    }

    @Override
    public void pause() throws IOException {
      reject("pause");
      isStill = true;
    }

    @Override
    public void resume() throws IOException {
      reject("go on");
      isStill = false;
    }

    @Override
    public Standstill standstill() {
      return new Standstill(isStill, "as noted");
    }

    @Override
    public LocalNode local() {
      throw new IllegalStateException(name + " is no process");
    }
  }

  @Override
  public String name() {
    return "made up";
  }

  @Override
  public Map<Capability, String> lacking() {
    return Map.of(Capability.PROCESSES, "they are made up");
  }

  @Override
  public void close() {}
}
