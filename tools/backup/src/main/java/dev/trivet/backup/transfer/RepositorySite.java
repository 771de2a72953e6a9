package dev.trivet.backup.transfer;

import dev.trivet.backup.storage.DirectoryStorage;
import dev.trivet.backup.storage.Storage;
import dev.trivet.common.BootId;
import dev.trivet.proto.api.MemberStatus;
import dev.trivet.proto.backup.BackupRecord.Site;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Finds out whether a repository is on the cluster's own servers. Only the machine that makes the
 * backup can tell, because a path or a host name means something else on each machine.
 */
public final class RepositorySite {
  private static final String VOLUME = "fuse.trivet";
  private static final Set<String> NETWORK_FILE_SYSTEMS =
      Set.of(
          "nfs",
          "nfs4",
          "cifs",
          "smb3",
          "ceph",
          "fuse.sshfs",
          "fuse.rclone",
          "fuse.s3fs",
          "fuse.glusterfs",
          "fuse.juicefs");

  /** The host of HOST:PORT or of a URL. */
  private static final Pattern HOST =
      Pattern.compile("(?:[a-z0-9]+://)?(?:[^/]*@)?(\\[[^]]*]|[^:/]*)");

  private final List<MemberStatus> members;
  private final String bootId;

  RepositorySite(List<MemberStatus> members, String bootId) {
    this.members = members.stream().filter(member -> !member.getName().isEmpty()).toList();
    this.bootId = bootId;
  }

  /** May block for name lookups. */
  public static Site of(Storage storage, List<MemberStatus> members) {
    RepositorySite site = new RepositorySite(members, BootId.read());
    if (!(storage instanceof DirectoryStorage)) {
      return site.ofServer(storage.server().isEmpty() ? storage.location() : storage.server());
    }
    try {
      return site.ofFileSystem(Files.getFileStore(Path.of(storage.location())).type());
    } catch (IOException _) {
      return Site.SITE_UNSPECIFIED;
    }
  }

  Site ofFileSystem(String type) {
    if (type.equals(VOLUME)) {
      return Site.OWN_SERVERS;
    }
    return NETWORK_FILE_SYSTEMS.contains(type) ? Site.ELSEWHERE : ofThisMachine();
  }

  Site ofServer(String url) {
    List<InetAddress> addresses = addressesOf(url).toList();
    if (addresses.stream().anyMatch(RepositorySite::isOfThisMachine)) {
      return ofThisMachine();
    }
    return members.stream()
            .flatMap(member -> Stream.of(member.getClientAddress(), member.getPeerAddress()))
            .flatMap(RepositorySite::addressesOf)
            .anyMatch(addresses::contains)
        ? Site.OWN_SERVERS
        : Site.ELSEWHERE;
  }

  /** A member that is down may be on this machine. */
  private Site ofThisMachine() {
    List<String> ids = members.stream().map(each -> each.getConditions().getBootId()).toList();
    if (!bootId.isEmpty() && ids.contains(bootId)) {
      return Site.OWN_SERVERS;
    }
    return ids.contains("") ? Site.SITE_UNSPECIFIED : Site.ELSEWHERE;
  }

  private static boolean isOfThisMachine(InetAddress address) {
    try {
      return address.isLoopbackAddress() || NetworkInterface.getByInetAddress(address) != null;
    } catch (SocketException _) {
      return false;
    }
  }

  /** None for a name that only the cluster's own network knows. */
  private static Stream<InetAddress> addressesOf(String address) {
    Matcher host = HOST.matcher(address);
    try {
      return host.lookingAt() && !host.group(1).isEmpty()
          ? Stream.of(InetAddress.getAllByName(host.group(1)))
          : Stream.empty();
    } catch (UnknownHostException _) {
      return Stream.empty();
    }
  }
}
