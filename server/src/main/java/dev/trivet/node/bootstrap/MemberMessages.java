package dev.trivet.node.bootstrap;

import dev.trivet.peer.Member;
import dev.trivet.proto.peer.MemberAddress;
import java.util.List;

/**
 * Converts members to and from messages. Roles are left out; the configuration in the log has them.
 */
final class MemberMessages {
  private MemberMessages() {}

  static MemberAddress write(Member member) {
    return MemberAddress.newBuilder()
        .setName(member.name())
        .setIncarnation(member.incarnation())
        .setRaftAddress(member.raftAddress())
        .setPeerAddress(member.peerAddress())
        .setClientAddress(member.clientAddress())
        .build();
  }

  static Member read(MemberAddress address) {
    return new Member(
        address.getName(),
        address.getIncarnation(),
        address.getRaftAddress(),
        address.getPeerAddress(),
        address.getClientAddress(),
        Member.Role.VOTER);
  }

  static List<MemberAddress> writeAll(List<Member> members) {
    return members.stream().map(MemberMessages::write).toList();
  }

  static List<Member> readAll(List<MemberAddress> addresses) {
    return addresses.stream().map(MemberMessages::read).toList();
  }
}
