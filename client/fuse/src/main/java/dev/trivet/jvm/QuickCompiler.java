package dev.trivet.jvm;

import dev.trivet.errors.ErrorCode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * The compilers' flags for a small server and for a large one. The launcher and the image's entry
 * point make the same choice, and read the same flags from {@code deploy/jvm}.
 */
public final class QuickCompiler {
  /** The setting that overrides the choice: {@code quick}, {@code optimizing} or {@code auto}. */
  public static final String VARIABLE = "TRIVET_JVM_COMPILER";

  static final List<String> FLAGS =
      List.of("-XX:TieredStopAtLevel=1", "-XX:CompileThresholdScaling=0.1");

  static final List<String> OPTIMIZING_FLAGS =
      List.of(
          "-XX:+UnlockDiagnosticVMOptions",
          "-XX:Tier0ProfileDelayFactor=1",
          "-XX:Tier0InvokeNotifyFreqLog=4",
          "-XX:Tier0BackedgeNotifyFreqLog=7",
          "-XX:Tier3InvocationThreshold=20",
          "-XX:Tier3MinInvocationThreshold=10",
          "-XX:Tier3CompileThreshold=200",
          "-XX:Tier3BackEdgeThreshold=6000");

  /** A server with more cores has some to spare for the optimizing compiler. */
  private static final int MAX_CORES = 4;

  private QuickCompiler() {}

  /**
   * The flags for a node or mount that this process starts.
   *
   * @throws dev.trivet.errors.TrivetException INVALID_ARGUMENT if the setting has another value
   */
  public static List<String> flags() {
    return flags(
        System.getenv().getOrDefault(VARIABLE, ""), Runtime.getRuntime().availableProcessors());
  }

  static List<String> flags(String setting, int cores) {
    return switch (setting) {
      case "quick" -> FLAGS;
      case "optimizing" -> OPTIMIZING_FLAGS;
      case "auto", "" -> cores <= MAX_CORES ? FLAGS : OPTIMIZING_FLAGS;
      default ->
          throw ErrorCode.INVALID_ARGUMENT.exception(
              "%s must be auto, quick or optimizing, not '%s'".formatted(VARIABLE, setting));
    };
  }

  /**
   * Replaces this JVM by one without a small server's flags. Returns if it has none, or if that
   * fails, because a slow process is better than none.
   */
  static void maybeRestartWithout() {
    try {
      List<String> command = OwnProcess.commandLine();
      List<String> changed = without(command);
      if (!changed.equals(command)) {
        OwnProcess.replace(changed);
      }
    } catch (IOException e) {
      System.err.println("trivet: failed to restart with the optimizing compiler: " + e);
    }
  }

  static List<String> without(List<String> command) {
    List<String> changed = new ArrayList<>(command);
    int first = Collections.indexOfSubList(changed, FLAGS);
    if (first >= 0) {
      changed.subList(first, first + FLAGS.size()).clear();
    }
    changed.removeIf(word -> word.startsWith("@") && word.endsWith("/quick.args"));
    return changed;
  }
}
