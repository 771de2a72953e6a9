package dev.trivet.chaos.scenario;

import dev.trivet.chaos.control.Verdict;
import dev.trivet.chaos.workload.ledger.BlobWorkload;
import dev.trivet.chaos.workload.ledger.KeyWorkload;
import dev.trivet.chaos.workload.ledger.Workload;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Writes keys and blobs to an existing cluster while another program injects faults.
 *
 * <p>For each line on standard input it prints the longest gap between acknowledgements since the
 * previous line, as "keys MILLIS blobs MILLIS". At the end of the input it verifies the data
 * through every endpoint, and exits with 7 if a check fails.
 */
public final class Clients {
  private Clients() {}

  public static void main(String[] arguments) throws IOException, InterruptedException {
    if (arguments.length != 1) {
      System.err.println("usage: trivet chaos clients HOST:PORT,...");
      System.exit(2);
    }
    List<String> endpoints = List.of(arguments[0].split(",", -1));
    List<String> broken = new ArrayList<>();
    try (Workload keys = new KeyWorkload(endpoints);
        Workload blobs = new BlobWorkload(endpoints)) {
      List<Workload> workloads = List.of(keys, blobs);
      for (Workload workload : workloads) {
        workload.start();
      }
      answerQuestions(workloads);
      for (Workload workload : workloads) {
        workload.stop();
      }
      for (Workload workload : workloads) {
        List<String> found = workload.check();
        System.out.println(workload.summary(found));
        broken.addAll(found);
      }
    }
    Verdict.end(broken);
  }

  private static void answerQuestions(List<Workload> workloads) throws IOException {
    BufferedReader requests =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    while (requests.readLine() != null) {
      System.out.println(
          workloads.stream()
              .map(workload -> workload.name() + " " + workload.ledger().takeLongestGapMillis())
              .collect(Collectors.joining(" ")));
    }
  }
}
