package dev.trivet;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaCodeUnit;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * No class of the server schedules periodic work by itself. Runs as part of {@link LayeringTest}.
 */
final class SchedulingRules {
  private static final String REASON =
      "periodic work is a Duty, so that the node's DutyRunner sees it crash, fail or stall";

  private static final Pattern PERIODIC =
      Pattern.compile(
          ".*\\.(scheduleAtFixedRate|scheduleWithFixedDelay|new\\w*Scheduled\\w+)"
              + "|.*\\.(Timer|HashedWheelTimer|ScheduledThreadPoolExecutor|AbstractScheduledService)\\..*");

  private static final Pattern DELAY =
      Pattern.compile(
          "(java|io\\.netty|com\\.google)\\..*\\.(sleep|sleepUninterruptibly|parkNanos|parkUntil|timedWait|delayedExecutor|schedule)");

  /**
   * The classes that may sleep or set a timer. Each waits within one request, one event, one step
   * of a duty or the node's start, or belongs to a thread of Ratis.
   */
  private static final Set<String> MAY_DELAY =
      Set.of(
          "Bootstrap",
          "BootstrapServer",
          "CatchUpAppender",
          "CleanerDuty",
          "ClusterService",
          "CommitPriority",
          "CopyGuard",
          "FlushBarrier",
          "FrameHandshake",
          "GroupCommit",
          "HandshakeGate",
          "HttpConnection",
          "IdempotentTransactions",
          "JournalAwareLog",
          "JournalBarrier",
          "JournalRecovery",
          "KeyService",
          "LastWrites",
          "LayoutDuty",
          "LeaderCallContexts",
          "LeaderFailureDetector",
          "LeaderWait",
          "LessorThread",
          "LocalScrub",
          "MembershipChanges",
          "MissingFetcher",
          "OpenDatabase",
          "OutboundLimits",
          "PacedRows",
          "PartitionFiller",
          "ProposeStream",
          "ProtocolDetector",
          "RaftPort",
          "ManualCompactor",
          "RootPasswordReset",
          "ScrubPass",
          "Scrubber",
          "StandbyService",
          "StreamingAppender",
          "SyncMark",
          "ThrottledDeleter",
          "WaitQueue",
          "WaitingConnections",
          "WatchHub");

  private static final DescribedPredicate<JavaClass> SERVER =
      describe(
          "are the server's, outside the runner",
          type ->
              !type.getPackageName().equals("dev.trivet.duties")
                  && type.getSource().orElseThrow().getUri().getPath() != null
                  && type.getSource().orElseThrow().getUri().getPath().contains("/server/target/"));

  @ArchTest
  static final ArchRule nothingUsesAScheduler =
      noClasses().that(SERVER).should().accessTargetWhere(named(PERIODIC)).because(REASON);

  @ArchTest
  static final ArchRule onlyListedClassesSleepOrSetTimers =
      noClasses()
          .that(SERVER)
          .and(describe("are not in MAY_DELAY", type -> !MAY_DELAY.contains(topLevelName(type))))
          .should()
          .accessTargetWhere(
              named(DELAY).or(describe("poll a queue", SchedulingRules::isTimedPoll)))
          .because(REASON + "; list a class only if it waits for something else");

  @ArchTest
  static final ArchRule aNodeStartsNoDutyOutsideItsRunner =
      noClasses()
          .that(SERVER)
          .should()
          .accessTargetWhere(
              describe(
                  "calls a released method that has a runner of its own",
                  access ->
                      !access.getOriginOwner().equals(access.getTargetOwner())
                          && access.getTarget().resolveMember().orElse(null)
                              instanceof JavaCodeUnit target
                          && !target.getOwner().getSimpleName().matches("Node|DutyRunner")
                          && createsRunner(target)))
          .because("such a duty would be missing from the node's status");

  private SchedulingRules() {}

  private static DescribedPredicate<JavaAccess<?>> named(Pattern pattern) {
    return describe(
        "matches " + pattern,
        access ->
            pattern.matcher(access.getTargetOwner().getName() + "." + access.getName()).matches());
  }

  private static boolean isTimedPoll(JavaAccess<?> access) {
    return access.getTarget().getFullName().endsWith(".poll(long, java.util.concurrent.TimeUnit)");
  }

  private static boolean createsRunner(JavaCodeUnit method) {
    return method.getCallsFromSelf().stream()
        .anyMatch(call ->
            call.getTargetOwner().getSimpleName().equals("DutyRunner")
                && Set.of("standalone", "<init>").contains(call.getName()));
  }

  private static String topLevelName(JavaClass type) {
    return type.getEnclosingClass().map(SchedulingRules::topLevelName).orElse(type.getSimpleName());
  }
}
