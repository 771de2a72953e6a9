package dev.trivet.launch;

/** The name of {@link AotTrainingRun} in release 0.1.0. */
public final class Rehearsal {
  private Rehearsal() {}

  public static void main(String[] arguments) throws Exception {
    AotTrainingRun.main(arguments);
  }
}
