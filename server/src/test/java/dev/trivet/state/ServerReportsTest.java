package dev.trivet.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.api.health.DrillFindings;
import dev.trivet.api.health.StateFindings;
import dev.trivet.api.health.Viewer;
import dev.trivet.api.services.SurvivalCheck;
import dev.trivet.proto.console.Finding;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.services.ServerReport;
import dev.trivet.proto.services.ServicesCheck;
import dev.trivet.proto.services.StackDrill;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.store.Table;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ServerReportsTest {
  private final ObjectMachine machine;

  ServerReportsTest(@TempDir Path directory) {
    machine = new ObjectMachine(directory);
    machine.accept(FeatureLevel.raiseTo(FeatureLevel.VERSION_0_5).toBuilder());
  }

  @AfterEach
  void close() {
    machine.close();
  }

  @Test
  void reportsAreLimitedAndExpiredOnesMakeRoom() {
    for (int server = 0; server < 100; server++) {
      machine.accept(command(report("id" + server, 1)));
    }
    ServerReport.Builder huge = report("id1", 1);
    huge.addVolumesBuilder().setName("x".repeat(256 << 10));
    assertThat(error(huge)).isEqualTo("INVALID_ARGUMENT");
    assertThat(error(report("", 1))).isEqualTo("INVALID_ARGUMENT");
    assertThat(error(report("more", 1))).isEqualTo("TOO_MANY_REQUESTS");
    machine.accept(command(report("id1", 1)));

    machine.millis += Duration.ofMinutes(21).toMillis();
    assertThat(check().getServersList()).isEmpty();

    machine.accept(command(report("more", 1)));
    assertThat(machine.count(Table.SERVER_REPORT)).as("the report and the baseline").isEqualTo(2);
  }

  @Test
  void onlyTheFirstAgentsStartSeparatesOldServicesFromNewOnes() {
    long started = machine.millis;
    machine.millis += 60_000;
    machine.accept(
        command(withService(report("a", 1), started - 1).setAgentStartedMillis(started)));
    assertThat(check().hasManagers()).isTrue();
    assertThat(check().getAreManagersAlerting()).isFalse();
    assertThat(check().getServices(0).getIsAlerting()).isFalse();

    machine.accept(
        command(withService(report("a", 1), started + 1).setAgentStartedMillis(machine.millis)));
    assertThat(check().getAreManagersAlerting()).isTrue();
    assertThat(check().getServices(0).getIsAlerting()).isTrue();
  }

  @Test
  void losingTheThirdManagerAlertsWithoutANewService() {
    machine.accept(command(report("a", 3)));
    assertThat(check().hasManagers()).isFalse();

    machine.accept(command(report("a", 2)));
    assertThat(check().getAreManagersAlerting()).isTrue();
  }

  @Test
  void theLastDrillOfAStackAlertsUntilItPassesOrTheStackIsGone() {
    machine.accept(FeatureLevel.raiseTo(FeatureLevel.VERSION_0_8).toBuilder());
    ServerReport.Builder deployed = report("a", 3);
    deployed.getSwarmBuilder().addServicesBuilder().setName("shop_db");
    machine.accept(command(deployed));

    machine.accept(drill("shop", "the password is hunter2"));
    assertThat(failedDrills(Viewer.ROOT))
        .containsExactly("Stack shop failed the drill of its backup");
    assertThat(failedDrills(Viewer.ANONYMOUS))
        .containsExactly("A stack failed the drill of its backup");

    machine.accept(drill("shop", ""));
    assertThat(failedDrills(Viewer.ROOT)).isEmpty();
    List<String> passed =
        machine.read(rows -> DrillFindings.passed(rows, Viewer.ROOT, machine.millis));
    assertThat(passed).singleElement().asString().startsWith("Stack shop passed its drill");

    machine.accept(drill("shop", "no"));
    machine.accept(command(report("a", 3)));
    assertThat(failedDrills(Viewer.ROOT)).isEmpty();
  }

  @Test
  void theResultsOfDrillsAreLimited() {
    machine.accept(FeatureLevel.raiseTo(FeatureLevel.VERSION_0_8).toBuilder());
    for (int stack = 0; stack <= 200; stack++) {
      machine.millis++;
      machine.accept(drill("s" + stack, ""));
    }

    assertThat(check().getDrillsList()).map(StackDrill::getStack).hasSize(200).doesNotContain("s0");
    assertThat(ObjectMachine.error(machine.apply(drill("a b", "")))).isEqualTo("INVALID_ARGUMENT");
    assertThat(ObjectMachine.error(machine.apply(drill("a", "x".repeat(5000)))))
        .isEqualTo("INVALID_ARGUMENT");
    assertThat(FeatureLevel.requiredBy(drill("a", "").build())).isEqualTo(FeatureLevel.VERSION_0_8);
  }

  private static Command.Builder drill(String stack, String failure) {
    return Command.newBuilder()
        .setStackDrill(StackDrill.newBuilder().setStack(stack).setFailure(failure));
  }

  private List<String> failedDrills(Viewer viewer) {
    return machine.read(rows -> StateFindings.of(rows, viewer, 0, machine.millis)).stream()
        .filter(finding -> finding.getKind() == Finding.Kind.DRILL_FAILED)
        .map(Finding::getText)
        .toList();
  }

  private ServicesCheck check() {
    return machine.read(rows -> SurvivalCheck.of(rows, List.of(), null, machine.millis));
  }

  private String error(ServerReport.Builder report) {
    return ObjectMachine.error(machine.apply(command(report)));
  }

  private static ServerReport.Builder report(String server, int managers) {
    ServerReport.Builder report = ServerReport.newBuilder().setServerId(server);
    for (int i = 0; i < managers; i++) {
      report.getSwarmBuilder().addServersBuilder().setId("id" + i).setIsManager(true);
    }
    return report;
  }

  private static ServerReport.Builder withService(ServerReport.Builder report, long createdMillis) {
    report
        .getSwarmBuilder()
        .addServicesBuilder()
        .setReplicas(1)
        .setCreatedMillis(createdMillis)
        .addMountsBuilder()
        .setTarget("/anonymous");
    return report;
  }

  private static Command.Builder command(ServerReport.Builder report) {
    return Command.newBuilder().setServerReport(report);
  }
}
