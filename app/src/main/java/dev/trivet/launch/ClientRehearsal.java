package dev.trivet.launch;

/** The name of {@link AotTrainingClients} in release 0.1.0. */
public final class ClientRehearsal {
  private ClientRehearsal() {}

  public static void main(String[] arguments) throws Exception {
    AotTrainingClients.main(arguments);
  }
}
