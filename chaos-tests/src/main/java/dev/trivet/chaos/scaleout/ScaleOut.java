package dev.trivet.chaos.scaleout;

import static dev.trivet.chaos.scaleout.Testbed.report;

import dev.trivet.chaos.workload.S3Load;
import dev.trivet.chaos.workload.database.Pgbench;
import dev.trivet.local.NodeProcess;
import dev.trivet.proto.layout.MemberShare;
import dev.trivet.proto.log.ClusterSettings;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Under pgbench and S3 load: fills three nodes, adds two, writes on, drains one, destroys one and
 * lets the cluster heal, and destroys another. The last two must have all that was acknowledged.
 * The database is shut down while the cluster is full. Exits with 7 if a check fails.
 */
public final class ScaleOut {
  private static final List<String> FLAGS =
      List.of("-XX:TieredStopAtLevel=1", "-Dtrivet.layout.fenceGraceMillis=2000");
  private static final String[] PGBENCH = {"--client=2", "--rate=15"};
  private static final long HEAL_AFTER_MILLIS = 4000;

  private final Testbed testbed;
  private final SmallServers servers;
  private final Pgbench database;
  private final S3Load objects;
  private final Set<String> violations = new LinkedHashSet<>();

  private ScaleOut(Testbed testbed) {
    this.testbed = testbed;
    servers = testbed.servers();
    database = testbed.database();
    objects = testbed.objects();
  }

  public static void main(String[] arguments) throws IOException, InterruptedException {
    Testbed.run(arguments, 5, FLAGS, testbed -> new ScaleOut(testbed).run());
  }

  private List<String> run() throws IOException, InterruptedException {
    long onThreeBytes = fill();
    grow(onThreeBytes);
    // Three nodes will be left, and the database must keep room on them.
    objects.trim(onThreeBytes / 5);
    var _ =
        testbed.await(
            "deleted objects leave the disks",
            status -> status.getSpace().getAvailableBytes() > onThreeBytes);
    report("most objects are deleted");
    drainLeader();
    heal();
    loseAnother();
    return List.copyOf(violations);
  }

  private long fill() throws IOException, InterruptedException {
    database.start(PGBENCH);
    objects.fill(testbed.client().cluster().status().getSpace().getAvailableBytes() / 2);
    database.stop();
    objects.fill(Long.MAX_VALUE);
    report("three nodes are full: " + objects.summary());
    return objects.bytes();
  }

  private void grow(long onThreeBytes) throws IOException, InterruptedException {
    Set<SmallServers.Copy> before = servers.copies();
    testbed.add("n4", "n5");
    testbed.printStatus();
    testbed.awaitRest();
    report("the data has moved");
    testbed.awaitUnlinks(before);
    long moreBytes = onThreeBytes / 6;
    var _ =
        testbed.await(
            "the new disks add room",
            status -> status.getSpace().getAvailableBytes() > 5 * moreBytes / 2);
    database.start(PGBENCH);
    objects.fill(onThreeBytes + moreBytes);
    if (objects.bytes() < onThreeBytes + moreBytes) {
      violations.add("five nodes are full with " + objects.summary());
    }
    violations.addAll(objects.check());
    report("five nodes hold " + objects.summary());
  }

  private void drainLeader() throws IOException, InterruptedException {
    NodeProcess leader = leader();
    testbed.command("drain", leader.name());
    var _ =
        testbed.await(
            leader.name() + " is drained",
            status ->
                status.getLayout().getMembersList().stream().anyMatch(MemberShare::getIsDrained));
    testbed.remove(leader.name());
    servers.destroy(leader);
    testbed.awaitRest();
    database.awaitProgress();
    report(leader.name() + " was drained and removed");
  }

  private void heal() throws IOException, InterruptedException {
    NodeProcess leader = leader();
    servers.destroy(leader);
    awaitVerdict("you cannot lose a server now");
    testbed.change(ClusterSettings.newBuilder().setHealAfterMillis(HEAL_AFTER_MILLIS));
    testbed.awaitRest();
    awaitVerdict("you can lose any one server now");
    testbed.change(ClusterSettings.newBuilder().setHealAfterMillis(0));
    database.awaitProgress();
    report(leader.name() + " was destroyed, and the cluster has healed");
    testbed.remove(leader.name());
    violations.addAll(testbed.scrub());
  }

  private void loseAnother() throws IOException, InterruptedException {
    NodeProcess leader = leader();
    servers.destroy(leader);
    database.awaitProgress();
    long targetBytes = objects.bytes() + (4 << 20);
    objects.fill(targetBytes);
    if (objects.bytes() < targetBytes) {
      violations.add("the last two nodes reject writes");
    }
    database.stop();
    violations.addAll(objects.check());
    violations.addAll(database.check());
    report(
        "%s was destroyed, and two nodes serve %d transactions and %s"
            .formatted(leader.name(), database.acknowledged(), objects.summary()));
    // A scrub is complete only with all members.
    testbed.add(leader.name());
    testbed.awaitRest();
    violations.addAll(testbed.scrub());
  }

  private NodeProcess leader() throws InterruptedException {
    return servers.node(
        testbed.await("a leader", status -> !status.getLeader().isEmpty()).getLeader());
  }

  private void awaitVerdict(String text) throws InterruptedException {
    var _ =
        testbed.await(
            "the verdict says: " + text, status -> status.getVerdict().getSummary().contains(text));
  }
}
