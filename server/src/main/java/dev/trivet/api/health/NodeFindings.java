package dev.trivet.api.health;

import static dev.trivet.api.health.Findings.critical;
import static dev.trivet.api.health.Findings.join;
import static dev.trivet.api.health.Findings.warning;

import dev.trivet.proto.api.CertificateValidity;
import dev.trivet.proto.api.MemberStatus;
import dev.trivet.proto.api.NodeConditions;
import dev.trivet.proto.console.Finding;
import dev.trivet.proto.console.Finding.Kind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** The verdict's findings about the members' certificates, store quotas and clocks. */
final class NodeFindings {
  /** An operator must renew a swarm's certificate, because no service has the CA's key. */
  private static final Duration EXPIRY_WARNING = Duration.ofDays(90);

  /** Tools renew a short-lived certificate when a third of its lifetime is left. */
  private static final int LAST_PART_OF_LIFETIME = 6;

  /** A signed token lasts five minutes by default, and an S3 signature fifteen. */
  private static final Duration MAX_CLOCK_DIFFERENCE = Duration.ofMinutes(1);

  private record Expiring(String member, CertificateValidity certificate) {}

  private NodeFindings() {}

  static List<Finding> of(List<MemberStatus> all, long nowMillis) {
    List<MemberStatus> members = all.stream().filter(MemberStatus::hasConditions).toList();
    List<Finding> findings = new ArrayList<>();
    ofCertificates(members, nowMillis).ifPresent(findings::add);
    ofStoreQuotas(members).ifPresent(findings::add);
    ofClocks(members).ifPresent(findings::add);
    return findings;
  }

  /** Reports the certificate that expires first, with all members that share its date. */
  private static Optional<Finding> ofCertificates(List<MemberStatus> members, long nowMillis) {
    List<Expiring> due =
        members.stream()
            .flatMap(member ->
                member.getConditions().getCertificatesList().stream()
                    .filter(certificate -> isDue(certificate, nowMillis))
                    .map(certificate -> new Expiring(member.getName(), certificate)))
            .sorted(Comparator.comparingLong(each -> each.certificate().getNotAfterMillis()))
            .toList();
    if (due.isEmpty()) {
      return Optional.empty();
    }
    CertificateValidity first = due.getFirst().certificate();
    List<Expiring> same =
        due.stream()
            .filter(each -> each.certificate().getNotAfterMillis() == first.getNotAfterMillis())
            .toList();
    String subject =
        "The %s certificate of %s"
            .formatted(
                first.getIsCa()
                    ? "CA"
                    : join(
                        same.stream()
                            .map(each -> each.certificate().getPort())
                            .distinct()
                            .toList()),
                join(same.stream().map(Expiring::member).distinct().toList()));
    String renew =
        first.getIsCa()
            ? "replace the CA and the certificates that it has signed, on the nodes and their clients"
            : "replace the certificate's files, or on a swarm run 'trivet swarm rotate-certs'";
    Duration left = Duration.ofMillis(first.getNotAfterMillis() - nowMillis);
    return Optional.of(
        left.isPositive()
            ? warning(
                Kind.CERTIFICATE_EXPIRING, subject + " expires in " + Findings.age(left), renew)
            : critical(
                Kind.CERTIFICATE_EXPIRING,
                subject + " has expired, so new connections fail",
                renew));
  }

  private static boolean isDue(CertificateValidity certificate, long nowMillis) {
    long lifetime = certificate.getNotAfterMillis() - certificate.getNotBeforeMillis();
    return certificate.getNotAfterMillis() - nowMillis
        <= Math.min(EXPIRY_WARNING.toMillis(), lifetime / LAST_PART_OF_LIFETIME);
  }

  /** A member that is over its quota has raised the alarm, which is a finding of its own. */
  private static Optional<Finding> ofStoreQuotas(List<MemberStatus> members) {
    List<String> names =
        members.stream()
            .filter(member -> !member.getHasSpaceAlarm() && isNearQuota(member.getConditions()))
            .map(MemberStatus::getName)
            .toList();
    return names.isEmpty()
        ? Optional.empty()
        : Optional.of(
            warning(
                Kind.STORE_QUOTA_LOW,
                "The store of " + join(names) + " has nearly reached its quota, where writes fail",
                "delete keys and run 'trivet compact REVISION', or raise the nodes' --quota"));
  }

  private static boolean isNearQuota(NodeConditions node) {
    return QuotaFindings.isNear(node.getStoreBytes(), node.getStoreQuotaBytes());
  }

  private static Optional<Finding> ofClocks(List<MemberStatus> members) {
    List<MemberStatus> byClock =
        members.stream().sorted(Comparator.comparingLong(NodeFindings::clockMillis)).toList();
    if (byClock.isEmpty()) {
      return Optional.empty();
    }
    Duration difference =
        Duration.ofMillis(clockMillis(byClock.getLast()) - clockMillis(byClock.getFirst()));
    return difference.compareTo(MAX_CLOCK_DIFFERENCE) <= 0
        ? Optional.empty()
        : Optional.of(
            warning(
                Kind.CLOCKS_DIFFER,
                "The clock of %s is %s ahead of that of %s, which can make logins and S3 requests fail"
                    .formatted(
                        byClock.getLast().getName(),
                        Findings.age(difference),
                        byClock.getFirst().getName()),
                "synchronize the servers' clocks, for example with 'timedatectl set-ntp true'"));
  }

  private static long clockMillis(MemberStatus member) {
    return member.getConditions().getClockMillis();
  }
}
