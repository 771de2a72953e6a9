package dev.trivet.backup.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.proto.api.MemberStatus;
import dev.trivet.proto.backup.BackupRecord.Site;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** All hosts are literal addresses, so nothing is looked up or contacted. */
final class RepositorySiteTest {
  private static final List<MemberStatus> MEMBERS =
      List.of(member("203.0.113.1", "one"), member("[2001:db8::2]", "two"));

  @ParameterizedTest
  @CsvSource({
    "ext4, two, OWN_SERVERS",
    "ext4, laptop, ELSEWHERE",
    "nfs4, two, ELSEWHERE",
    "fuse.trivet, laptop, OWN_SERVERS"
  })
  void aDirectoryIsWhereItsFileSystemIs(String type, String machine, Site site) {
    assertThat(new RepositorySite(MEMBERS, machine).ofFileSystem(type)).isEqualTo(site);
  }

  @ParameterizedTest
  @CsvSource({
    "https://203.0.113.1:9000, laptop, OWN_SERVERS",
    "sftp://me@[2001:db8::2]:22/backups, laptop, OWN_SERVERS",
    "sftp://me@203.0.113.9/a@203.0.113.1, one, ELSEWHERE",
    "http://127.0.0.1:9000, one, OWN_SERVERS",
    "http://127.0.0.1:9000, laptop, ELSEWHERE"
  })
  void aServerIsComparedWithTheMembers(String url, String machine, Site site) {
    assertThat(new RepositorySite(MEMBERS, machine).ofServer(url)).isEqualTo(site);
  }

  @Test
  void aMemberThatIsDownMayBeOnThisMachine() {
    List<MemberStatus> members = List.of(member("203.0.113.1", "one"), member("203.0.113.2", ""));

    assertThat(new RepositorySite(members, "two").ofFileSystem("ext4"))
        .isEqualTo(Site.SITE_UNSPECIFIED);
  }

  private static MemberStatus member(String host, String bootId) {
    MemberStatus.Builder member =
        MemberStatus.newBuilder().setName(host).setClientAddress(host + ":2379");
    member.getConditionsBuilder().setBootId(bootId);
    return member.build();
  }
}
