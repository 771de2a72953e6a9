package dev.trivet.api.health;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.api.health.ClusterVerdict.Alarms;
import dev.trivet.common.BackupTimes;
import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.api.DutyStatus;
import dev.trivet.proto.api.MemberStatus;
import dev.trivet.proto.console.Finding;
import dev.trivet.proto.console.Verdict;
import dev.trivet.proto.console.Verdict.Level;
import dev.trivet.proto.standby.StandbyStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ClusterVerdictTest {
  private static final Alarms NO_ALARMS = new Alarms(false, false);
  private static final long NOW = Duration.ofDays(20_000).toMillis();
  private static final long GIB = 1 << 30;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          up up up             | OK       | Your data is safe, and you can lose any one server now.
          up up up up up       | OK       | you can lose any 2 servers now.
          up up up up down     | WARNING  | n5 is unreachable, but you can lose any one server now.
          up up up low-disk    | WARNING  | The disk of n4 is nearly full, but you can lose any one server now.
          up few-inodes up     | WARNING  | The disk of n2 is running out of inodes, but
          up no-room up        | WARNING  | you cannot lose a server now: n2 has no room for the copy of the store
          up up up waiting     | WARNING  | n4 is waiting to join, but
          up up down           | WARNING  | you cannot lose a server now: n3 is unreachable.
          up behind up         | WARNING  | you cannot lose a server now: n2 is catching up.
          up copying up        | WARNING  | you cannot lose a server now: n2 is still copying data.
          up up learner        | WARNING  | the cluster stops if you lose either server.
          up                   | WARNING  | only one copy
          up copying down      | CRITICAL | fewer than two reachable copies: n2 is still copying data and n3
          up down down         | CRITICAL | no quorum: n1 cannot reach n2 and n3,
          up down learner      | CRITICAL | no quorum: n1 cannot reach n2,
          up full full         | CRITICAL | out of space and rejects writes: the disks of n2 and n3 are full.
          up full down         | CRITICAL | out of space and rejects writes: the disk of n2 is full.
          lost                 | CRITICAL | Data is lost
          copying lost copying | CRITICAL | Data is lost
          lost full down       | CRITICAL | Data is lost
          up scrub-lost up     | CRITICAL | Data is lost
          up inconsistent up   | CRITICAL | damaged metadata on n2.
          up stale-lost up     | WARNING  | n2 is still copying data.
          """)
  void theVerdictSaysWhetherAServerCanBeLost(String members, Level level, String summary) {
    Verdict verdict = ClusterVerdict.of(status(members).build(), NO_ALARMS);

    assertThat(verdict.getSummary()).contains(summary);
    assertThat(verdict.getLevel()).isEqualTo(level);
    assertThat(verdict.getHasQuorum()).isEqualTo(!summary.contains("no quorum"));
    assertThat(verdict.getSummary().contains("safe")).isEqualTo(level == Level.OK);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          26 |      |    | OK      |                                  | Your data is safe
             |      |    | WARNING | BACKUP_MISSING                   | The cluster has no backup, but
          27 |      |    | WARNING | BACKUP_OLD                       | is 27 hours old, but
          96 |      |    | WARNING | BACKUP_OLD                       | is 4 days old, but
          1  | down |    | WARNING | BACKUP_FAILED                    | The last backup failed, but
          30 | down |    | WARNING | BACKUP_FAILED BACKUP_OLD         | The last backup failed, but
             | lost | id | WARNING | BACKUP_INCOMPLETE BACKUP_MISSING | The last backup is incomplete, but
          """)
  void onlyARecentCompleteBackupMakesTheDataSafe(
      @Nullable Integer ageHours,
      @Nullable String error,
      @Nullable String id,
      Level level,
      @Nullable String kinds,
      String summary) {
    ClusterStatusResponse.Builder status = status("up up up").clearBackup();
    if (ageHours != null) {
      status
          .getBackupBuilder()
          .getLastSuccessBuilder()
          .setBeganMillis(NOW - Duration.ofHours(ageHours).toMillis());
    }
    if (error != null) {
      status.getBackupBuilder().getLastBuilder().setError(error).setBackupId(id == null ? "" : id);
    }

    Verdict verdict = ClusterVerdict.of(status.build(), NO_ALARMS);

    assertThat(verdict.getLevel()).isEqualTo(level);
    assertThat(verdict.getSummary()).contains(summary);
    assertThat(verdict.getFindingsList())
        .map(finding -> finding.getKind().name())
        .containsExactly(kinds == null ? new String[0] : kinds.split(" "));
  }

  @ParameterizedTest
  @CsvSource({
    "1, 2, 1,",
    "1, 3, 1, BACKUP_OLD",
    "168, 170, 1,",
    "168, 171, 1, BACKUP_OLD",
    "1, 1, 8,",
    "1, 1, 9, BACKUP_UNVERIFIED"
  })
  void aScheduleSetsHowOldBackupsAndVerificationsMayBe(
      int everyHours, int ageHours, int unverifiedDays, @Nullable String kind) {
    ClusterStatusResponse.Builder status = status("up up up");
    status
        .getBackupBuilder()
        .getLastSuccessBuilder()
        .setBeganMillis(NOW - Duration.ofHours(ageHours).toMillis());
    status
        .getBackupBuilder()
        .getScheduleBuilder()
        .setIntervalMillis(Duration.ofHours(everyHours).toMillis())
        .setVerifyIntervalMillis(Duration.ofDays(7).toMillis())
        .setSinceMillis(NOW - Duration.ofDays(unverifiedDays).toMillis());

    assertThat(ClusterVerdict.of(status.build(), NO_ALARMS).getFindingsList())
        .map(finding -> finding.getKind().name())
        .isEqualTo(Stream.ofNullable(kind).toList());
  }

  @ParameterizedTest
  @CsvSource({
    "30, 1, 1,",
    "-30, 1, 1,",
    "30, 27, 2, BACKUP_OLD",
    "30, 1, 9, BACKUP_UNVERIFIED",
    "0, -1, 1, BACKUP_OLD"
  })
  void agesAreRightAlsoIfTheLogsTimeIsNot(
      int logAheadDays, int ageHours, int unverifiedDays, @Nullable String kind) {
    long logNow = NOW + Duration.ofDays(logAheadDays).toMillis();
    Duration age = Duration.ofHours(ageHours);
    ClusterStatusResponse.Builder status = status("up up up");
    status
        .getBackupBuilder()
        .getLastSuccessBuilder()
        .setBackupId(BackupTimes.IN_ID.format(Instant.ofEpochMilli(NOW).minus(age)) + "-0123abcd")
        .setBeganMillis(logNow - age.toMillis());
    status
        .getBackupBuilder()
        .getScheduleBuilder()
        .setIntervalMillis(Duration.ofHours(6).toMillis())
        .setVerifyIntervalMillis(Duration.ofDays(7).toMillis())
        .setSinceMillis(logNow - Duration.ofDays(unverifiedDays).toMillis());

    assertThat(ClusterVerdict.of(status.build(), NO_ALARMS).getFindingsList())
        .map(finding -> finding.getKind().name())
        .isEqualTo(Stream.ofNullable(kind).toList());
  }

  @ParameterizedTest
  @CsvSource({
    "26, 11,",
    "27, 0, STANDBY_BEHIND",
    "1, 12, STANDBY_FAILED",
    "1, -12, STANDBY_FAILED"
  })
  void aStandbyOfOneServerNeedsOnlyRecentDataAndItsFollower(
      int lagHours, int silentMinutes, @Nullable String kind) {
    ClusterStatusResponse.Builder status = status("up").clearBackup();
    status
        .getStandbyBuilder()
        .setPhase(StandbyStatus.Phase.IDLE)
        .setBackupId("id")
        .setLagMillis(Duration.ofHours(lagHours).toMillis())
        .getFollowerBuilder()
        .setIntervalMillis(60_000)
        .setReportedMillis(NOW - Duration.ofMinutes(silentMinutes).toMillis());

    assertThat(ClusterVerdict.of(status.build(), NO_ALARMS).getFindingsList())
        .map(finding -> finding.getKind().name())
        .isEqualTo(Stream.ofNullable(kind).toList());
  }

  /** The first three members vote. "124" is a holder set, and "123>4" one that n4 is receiving. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          up up up up up        | 123 345 | OK       | you can lose any one server now.
          up up up up           | 123>4   | OK       | you can lose any one server now.
          up up up down         | 123>4   | WARNING  | you cannot lose a server now: n4 is unreachable.
          up up up down         | 123 124 | WARNING  | you cannot lose a server now: n4 is unreachable.
          up up down up         | 123 124 | WARNING  | you cannot lose a server now: n3 is unreachable.
          up up down up         | 124     | WARNING  | you cannot lose a server now: n3 is unreachable.
          up up up copying      | 123 124 | WARNING  | you cannot lose a server now: n4 is still copying
          up up up down         | 123     | WARNING  | n4 is unreachable, but you can lose any one server
          up up up              | 123 124 | WARNING  | cannot lose a server now: the copies of the former member n4
          up up up down down    | 124 135 | WARNING  | you cannot lose a server now
          up up up down down    | 123 145 | CRITICAL | fewer than two reachable copies
          up up up down copying | 123 145 | CRITICAL | fewer than two reachable copies
          up up up full         | 123 124 | WARNING  | The disk of n4 is nearly full, but you can lose
          """)
  void withALayoutTheHoldersCountAsWellAsTheVoters(
      String members, String sets, Level level, String summary) {
    Verdict verdict = ClusterVerdict.of(spread(members, sets).build(), NO_ALARMS);

    assertThat(verdict.getSummary()).contains(summary);
    assertThat(verdict.getLevel()).isEqualTo(level);
    assertThat(verdict.getFindingsList()).doesNotHaveDuplicates();
  }

  @Test
  void aLayoutWithoutRoomIsOutOfSpaceAndReportsItsBlockedMoves() {
    ClusterStatusResponse.Builder status = spread("full full up up", "123 124").clearSpace();
    status.getLayoutBuilder().setBlockedReason("n1 has no room");

    assertThat(ClusterVerdict.of(status.build(), NO_ALARMS).getFindingsList())
        .map(Finding::getKind)
        .containsExactly(Finding.Kind.NO_SPACE, Finding.Kind.MOVES_BLOCKED);
  }

  @Test
  void theAdviceForLostDataIsNeverToWaitForACopy() {
    Verdict verdict = ClusterVerdict.of(status("lost lost lost").build(), NO_ALARMS);

    assertThat(verdict.getFindingsList())
        .map(Finding::getKind)
        .containsExactly(Finding.Kind.DATA_LOST);
    assertThat(verdict.getDetailsList()).singleElement().asString().contains("trivet scrub start");
  }

  @Test
  void reachableNodesWithoutALeaderAreNoQuorum() {
    Verdict verdict = ClusterVerdict.of(status("up up up").clearLeader().build(), NO_ALARMS);

    assertThat(verdict.getSummary()).startsWith("There is no leader");
    assertThat(verdict.getHasQuorum()).isFalse();
  }

  @Test
  void theVerdictThatVisitorsSeeWithoutAQuorumSaysNothingElse() {
    Verdict verdict = ClusterVerdict.of(status("full down down").clearBackup().build(), NO_ALARMS);

    assertThat(verdict.getFindingsList())
        .map(Finding::getKind)
        .containsExactly(Finding.Kind.NO_QUORUM);
  }

  @Test
  void anAlarmIsCriticalAndKeepsTheOtherFindings() {
    ClusterStatusResponse status = status("low-disk up down").build();

    Verdict full = ClusterVerdict.of(status, new Alarms(true, false));
    Verdict corrupt = ClusterVerdict.of(status, new Alarms(false, true));

    assertThat(full.getSummary()).contains("out of space");
    assertThat(String.join("\n", full.getDetailsList()))
        .contains("n3 is unreachable.", "The disk of n1 is nearly full.");
    assertThat(corrupt.getSummary()).contains("CORRUPT");
    assertThat(corrupt.getLevel()).isEqualTo(full.getLevel()).isEqualTo(Level.CRITICAL);
  }

  @Test
  void theAlarmOfAMemberThatIsDownNamesItAndDoesNotAdviseDeletingKeys() {
    ClusterStatusResponse.Builder status = status("up up down");
    status.getMembersBuilder(2).setHasSpaceAlarm(true);

    Finding finding = ClusterVerdict.of(status.build(), new Alarms(true, false)).getFindings(0);

    assertThat(finding.getText()).endsWith("n3 has raised the NOSPACE alarm");
    assertThat(finding.getNextStep()).startsWith("start n3");
  }

  @ParameterizedTest
  @CsvSource({
    "999999, 1023, false, OK",
    "1000000, 1, false, WARNING",
    "2000, 1024, false, WARNING",
    "1000000, 1024, true, OK"
  })
  void aLargeKeyHistoryIsAFindingUnlessTheLeaderCompactsIt(
      long revisions, long mebibytes, boolean compacts, Level expected) {
    ClusterStatusResponse.Builder status = status("up up up");
    status
        .getMembersBuilder(0)
        .setIsLeader(true)
        .setKeyHistoryRevisions(revisions)
        .setKeyHistoryBytes(mebibytes << 20)
        .setHasAutoCompaction(compacts);

    Verdict verdict = ClusterVerdict.of(status.build(), NO_ALARMS);

    assertThat(verdict.getLevel()).isEqualTo(expected);
    assertThat(verdict.getFindingsList())
        .allMatch(finding -> finding.getKind() == Finding.Kind.KEY_HISTORY_LARGE);
  }

  @Test
  void onlyOverdueDutiesAreAFindingAndOldMembersReportNone() {
    ClusterStatusResponse.Builder status = status("up up up");
    DutyStatus.Builder failing =
        DutyStatus.newBuilder().setState(DutyStatus.State.FAILING).setLastError("IOException");
    status.getMembersBuilder(0).addDuties(failing.setName("brief"));
    for (String name : List.of("a", "b", "c", "d", "e")) {
      status.getMembersBuilder(1).addDuties(failing.setName(name).setIsOverdue(true));
      failing.setState(DutyStatus.State.STALLED);
    }

    Verdict verdict = ClusterVerdict.of(status.build(), NO_ALARMS);

    assertThat(verdict.getLevel()).isEqualTo(Level.WARNING);
    assertThat(verdict.getFindingsList())
        .singleElement()
        .satisfies(finding -> {
          assertThat(finding.getKind()).isEqualTo(Finding.Kind.DUTY_OVERDUE);
          assertThat(finding.getText())
              .isEqualTo(
                  "Background work on n2 is overdue: a keeps failing (IOException), b has stalled, c has stalled and 2 more");
          assertThat(finding.getNextStep()).contains("--duties", "n2");
        });
  }

  private static ClusterStatusResponse.Builder spread(String members, String sets) {
    ClusterStatusResponse.Builder status = status(members);
    status.getMembersBuilderList().stream().skip(3).forEach(member -> member.setRole("LEARNER"));
    status.getSpaceBuilder().setAvailableBytes(GIB);
    for (String set : sets.split(" ", -1)) {
      status
          .getLayoutBuilder()
          .addHolderSetsBuilder()
          .addAllHolders(set.chars().limit(3).mapToObj(digit -> "n" + (char) digit).toList());
    }
    for (int n = 1; n <= 5; n++) {
      status
          .getLayoutBuilder()
          .addMembersBuilder()
          .setPartitions(sets.replaceAll(">.", "").contains(Integer.toString(n)) ? 1 : 0)
          .setIncomingPartitions(sets.contains(">" + n) ? 1 : 0)
          .getMemberBuilder()
          .setName("n" + n);
    }
    return status;
  }

  @Test
  void aServiceAtRiskTakesBackThePromiseThatAServerCanBeLost() {
    Finding service = Findings.warning(Finding.Kind.SERVICE_AT_RISK, "Service a may not", "fix it");

    Verdict verdict =
        ClusterVerdict.of(status("up up up").build(), NO_ALARMS, List.of(), List.of(service));

    assertThat(verdict.getSummary()).isEqualTo("Service a may not.");
  }

  /** With a recent backup. The first member is the leader. */
  private static ClusterStatusResponse.Builder status(String members) {
    ClusterStatusResponse.Builder status =
        ClusterStatusResponse.newBuilder()
            .setAnsweringMember("n1")
            .setLeader("n1")
            .setClockMillis(NOW);
    status.getBackupBuilder().getLastSuccessBuilder().setBeganMillis(NOW);
    for (String state : members.split(" ", -1)) {
      status.addMembers(
          member(state)
              .setName("n" + (status.getMembersCount() + 1))
              .setIsLeader(status.getMembersCount() == 0));
    }
    return status;
  }

  private static MemberStatus.Builder member(String state) {
    MemberStatus.Builder up =
        MemberStatus.newBuilder()
            .setRole("VOTER")
            .setIsReachable(true)
            .setAppliedIndex(50_000)
            .setDiskTotalBytes(100 * GIB)
            .setDiskAvailableBytes(50 * GIB);
    return switch (state) {
      case "up" -> up;
      case "down" -> MemberStatus.newBuilder().setRole("VOTER");
      case "waiting" -> MemberStatus.newBuilder().setRole("WAITING");
      case "learner" -> up.setRole("LEARNER");
      case "behind" -> up.setAppliedIndex(10);
      case "copying" -> up.setMissingExtents(3);
      case "lost" -> up.setMissingExtents(3).setLostExtents(3);
      case "stale-lost" -> up.setMissingExtents(3).setLostExtents(3).setAppliedIndex(49_990);
      case "scrub-lost" -> up.setScrubLostExtents(1);
      case "inconsistent" -> up.setScrubProblems(1);
      case "few-inodes" -> up.setDiskTotalInodes(1_000_000).setDiskFreeInodes(90_000);
      case "no-room" -> up.setSnapshotShortfallBytes(GIB);
      case "low-disk" -> up.setDiskAvailableBytes(5 * GIB);
      case "full" -> up.setDiskAvailableBytes(1 << 20);
      default -> throw new IllegalArgumentException(state);
    };
  }
}
