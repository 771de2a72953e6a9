package dev.trivet.cli.output;

import dev.trivet.errors.TrivetException;

/** An error for which a command knows a better next step than the error's code does. */
public final class CommandFailure extends RuntimeException {
  private final TrivetException error;
  private final String nextStep;

  public CommandFailure(TrivetException error, String nextStep) {
    super(error.getMessage(), error);
    this.error = error;
    this.nextStep = nextStep;
  }

  TrivetException error() {
    return error;
  }

  String nextStep() {
    return nextStep;
  }
}
