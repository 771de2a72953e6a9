package dev.trivet.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.api.services.SurvivalCheck;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.services.ServerReport;
import dev.trivet.proto.services.ServicesCheck;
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
