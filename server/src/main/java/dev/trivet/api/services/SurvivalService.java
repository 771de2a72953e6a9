package dev.trivet.api.services;

import dev.trivet.api.auth.AuthInterceptor;
import dev.trivet.api.edge.Calls;
import dev.trivet.common.DriverRole;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.services.CheckRequest;
import dev.trivet.proto.services.Footprints;
import dev.trivet.proto.services.FootprintsRequest;
import dev.trivet.proto.services.Reported;
import dev.trivet.proto.services.ServerReport;
import dev.trivet.proto.services.ServicesCheck;
import dev.trivet.proto.services.ServicesGrpc;
import dev.trivet.proto.services.SilenceReport;
import dev.trivet.proto.services.SilenceReports;
import dev.trivet.proto.services.StackDrill;
import dev.trivet.replicate.CommandLog;
import dev.trivet.state.cluster.ServerReports;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import io.grpc.stub.StreamObserver;
import java.time.InstantSource;

/** Trivet's service Services. Methods block. */
public final class SurvivalService extends ServicesGrpc.ServicesImplBase {
  private final CommandLog log;
  private final Store store;
  private final AuthInterceptor auth;
  private final InstantSource clock;
  private final RecentSilences silences = new RecentSilences(System::nanoTime);

  public SurvivalService(CommandLog log, Store store, AuthInterceptor auth, InstantSource clock) {
    this.log = log;
    this.store = store;
    this.auth = auth;
    this.clock = clock;
  }

  @Override
  public void report(ServerReport report, StreamObserver<Reported> observer) {
    Calls.answer(
        observer,
        () -> {
          // Apply checks both again, but by then a rejected report would be in every node's log.
          Calls.awaitBarrier(log.readBarrier());
          try (ReadView view = store.view()) {
            auth.caller().requireRootOrRole(view, DriverRole.NAME);
          }
          String fault = ServerReports.fault(report);
          if (fault != null) {
            throw ErrorCode.INVALID_ARGUMENT.exception(fault);
          }
          Command command = Command.newBuilder().setServerReport(report).build();
          var _ = Calls.accepted(Calls.await(log.propose(command)));
          return Reported.getDefaultInstance();
        });
  }

  @Override
  public void reportDrill(StackDrill drill, StreamObserver<Reported> observer) {
    Calls.answer(
        observer,
        () -> {
          var _ =
              Calls.accepted(
                  Calls.await(log.propose(Command.newBuilder().setStackDrill(drill).build())));
          return Reported.getDefaultInstance();
        });
  }

  @Override
  public void exchangeSilences(SilenceReport report, StreamObserver<SilenceReports> observer) {
    Calls.answer(
        observer,
        () -> {
          try (ReadView view = store.view()) {
            auth.caller().requireRootOrRole(view, DriverRole.NAME);
          }
          return silences.exchange(report);
        });
  }

  @Override
  public void listFootprints(FootprintsRequest request, StreamObserver<Footprints> observer) {
    Calls.answer(
        observer,
        () -> {
          if (request.getNeedsQuorum()) {
            Calls.awaitBarrier(log.readBarrier());
          }
          try (ReadView view = store.view()) {
            auth.caller().requireRootOrRole(view, DriverRole.NAME);
            return SurvivalCheck.footprints(
                ServerReports.recent(view, clock.millis()), VolumeQueries.volumes(view));
          }
        });
  }

  @Override
  public void check(CheckRequest request, StreamObserver<ServicesCheck> observer) {
    Calls.answer(
        observer,
        () -> {
          try (ReadView view = store.view()) {
            return SurvivalCheck.of(
                view,
                VolumeQueries.volumes(view),
                request.hasSwarm() ? request.getSwarm() : null,
                clock.millis());
          }
        });
  }
}
