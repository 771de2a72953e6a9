package dev.trivet.chaos.fault;

import dev.trivet.chaos.environment.Clusters;
import dev.trivet.chaos.environment.LocalNode;
import dev.trivet.chaos.environment.Node;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.api.MemberStatus;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/** Membership changes, each retried until it is visible, since a leader change may reject it. */
final class Members {
  private static final String WAITING = "WAITING";
  private static final String LEARNER = "LEARNER";
  private static final String VOTER = "VOTER";
  private static final long LIMIT_MILLIS = 90_000;
  private static final long ASK_MILLIS = 1_000;

  /**
   * An admission that is rejected for this long is forced. If extents are lost, the run must
   * continue so that the workloads can report which ones.
   */
  private static final long FORCE_AFTER_NANOS = TimeUnit.SECONDS.toNanos(40);

  private Members() {}

  /** Wipes a node and makes it a voter again, as a new incarnation with the same name. */
  static void readmit(FaultContext scene, LocalNode node) throws IOException, InterruptedException {
    if (node.isRunning()) {
      node.kill();
    }
    node.wipe();
    node.start();
    try (TrivetClient client = others(scene, node)) {
      // Its previous incarnation may still be a voter, and has the same name.
      String own =
          await(client, node, "is waiting to join", member -> isRole(member, WAITING), () -> {})
              .getIncarnation();
      long began = System.nanoTime();
      BooleanSupplier isOverdue = () -> System.nanoTime() - began > FORCE_AFTER_NANOS;
      Predicate<MemberStatus> isIt = member -> member.getIncarnation().equals(own);
      var _ =
          await(
              client,
              node,
              "is a learner",
              isIt.and(member -> isRole(member, LEARNER) || isRole(member, VOTER)),
              () -> client.cluster().add(node.name(), isOverdue.getAsBoolean()));
      var _ =
          await(
              client,
              node,
              "is a voter",
              isIt.and(member -> isRole(member, VOTER)),
              () -> client.cluster().promote(node.name(), isOverdue.getAsBoolean()));
    }
  }

  /** Removes a member permanently; false if that was rejected until the time limit. */
  static boolean remove(FaultContext scene, Node node) throws InterruptedException {
    try (TrivetClient client = others(scene, node)) {
      long end = System.nanoTime() + LIMIT_MILLIS * 1_000_000;
      while (find(client, node, member -> isRole(member, VOTER)).isPresent()
          && System.nanoTime() < end) {
        attempt(() -> client.cluster().remove(node.name()));
        Thread.sleep(ASK_MILLIS);
      }
      return find(client, node, member -> isRole(member, VOTER)).isEmpty();
    }
  }

  static TrivetClient others(FaultContext scene, Node node) {
    List<String> endpoints = scene.others(node).stream().map(Node::endpoint).toList();
    return Clusters.connect(endpoints);
  }

  private static boolean isRole(MemberStatus member, String role) {
    return member.getRole().equals(role);
  }

  private static MemberStatus await(
      TrivetClient client, Node node, String what, Predicate<MemberStatus> wanted, Runnable request)
      throws InterruptedException {
    long end = System.nanoTime() + LIMIT_MILLIS * 1_000_000;
    while (true) {
      Optional<MemberStatus> found = find(client, node, wanted);
      if (found.isPresent()) {
        return found.get();
      }
      if (System.nanoTime() > end) {
        throw new IllegalStateException(
            "not after %d s: %s %s".formatted(LIMIT_MILLIS / 1_000, node.name(), what));
      }
      attempt(request);
      Thread.sleep(ASK_MILLIS);
    }
  }

  private static void attempt(Runnable request) {
    try {
      request.run();
    } catch (TrivetException _) {
      // Retried, unless it took effect anyway.
    }
  }

  private static Optional<MemberStatus> find(
      TrivetClient client, Node node, Predicate<MemberStatus> wanted) {
    try {
      return client.cluster().status().getMembersList().stream()
          .filter(member -> member.getName().equals(node.name()) && wanted.test(member))
          .findFirst();
    } catch (TrivetException _) {
      return Optional.empty();
    }
  }
}
