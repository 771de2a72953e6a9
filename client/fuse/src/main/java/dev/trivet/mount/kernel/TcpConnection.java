package dev.trivet.mount.kernel;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import dev.trivet.common.Libc;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * A TCP connection of any process in this network namespace.
 *
 * <p>Source: sock_diag(7), netlink(7) and include/uapi/linux/inet_diag.h.
 */
public final class TcpConnection {
  private static final int MAX_LISTED = 1_000;
  private static final int ANY_PORT = 0;

  private static final byte AF_INET = 2;
  private static final byte AF_INET6 = 10;
  private static final int AF_NETLINK = 16;
  private static final int SOCK_DGRAM = 2;
  private static final int SOCK_CLOEXEC = 0x80000;
  private static final int NETLINK_SOCK_DIAG = 4;
  private static final byte IPPROTO_TCP = 6;
  private static final int TCP_ESTABLISHED = 1;
  private static final int TCP_SYN_SENT = 2;
  private static final int RETRANSMIT_TIMER = 1;
  private static final int ENOENT = 2;

  private static final short NLMSG_ERROR = 2;
  private static final short NLMSG_DONE = 3;
  private static final short SOCK_DIAG_BY_FAMILY = 20;
  private static final short SOCK_DESTROY = 21;
  private static final int NLM_F_REQUEST = 1;
  private static final int NLM_F_ACK = 4;
  private static final int NLM_F_DUMP = 0x300;

  private static final int HEADER_BYTES = 16;
  private static final int ID_BYTES = 48;
  private static final int REQUEST_BYTES = HEADER_BYTES + 8 + ID_BYTES;

  /** The kernel's largest datagram in a dump. */
  private static final int RESPONSE_BYTES = 32 << 10;

  private final byte family;

  /** Both addresses and a cookie, so it never names a later connection between the same ports. */
  private final byte[] id = new byte[ID_BYTES];

  private TcpConnection(ByteBuffer message) {
    family = message.get(0);
    message.get(4, id);
  }

  /** Up to 1,000 established ones that have sent their oldest data this often again in vain. */
  public static List<TcpConnection> unanswered(int retransmissions) throws IOException {
    return list(TCP_ESTABLISHED, ANY_PORT, retransmissions);
  }

  /** Up to 1,000 that wait for the first response of their peer. */
  public static List<TcpConnection> connecting() throws IOException {
    return list(TCP_SYN_SENT, ANY_PORT, 0);
  }

  /** Up to 1,000 established ones with this local port. */
  public static List<TcpConnection> acceptedAt(int port) throws IOException {
    return list(TCP_ESTABLISHED, port, 0);
  }

  private static List<TcpConnection> list(int state, int localPort, int retransmissions)
      throws IOException {
    byte[] pattern = ByteBuffer.allocate(ID_BYTES).putShort((short) localPort).array();
    List<TcpConnection> found = new ArrayList<>();
    for (byte family : new byte[] {AF_INET, AF_INET6}) {
      exchange(
          request(SOCK_DIAG_BY_FAMILY, NLM_F_DUMP, family, 1 << state, pattern),
          message -> {
            int count = message.get(2) == RETRANSMIT_TIMER ? Byte.toUnsignedInt(message.get(3)) : 0;
            if (count >= retransmissions && found.size() < MAX_LISTED) {
              found.add(new TcpConnection(message));
            }
          });
    }
    return found;
  }

  public InetSocketAddress peer() throws IOException {
    ByteBuffer fields = ByteBuffer.wrap(id);
    byte[] address = new byte[family == AF_INET ? 4 : 16];
    fields.get(20, address);
    return new InetSocketAddress(
        InetAddress.getByAddress(address), Short.toUnsignedInt(fields.getShort(2)));
  }

  /**
   * Fails the connection for its owner, unless it has ended already.
   *
   * @throws IOException without CAP_NET_ADMIN, or if the kernel lacks CONFIG_INET_DIAG_DESTROY
   */
  public void abort() throws IOException {
    exchange(request(SOCK_DESTROY, NLM_F_ACK, family, 0, id), _ -> {});
  }

  /** Throws what {@link #abort} would, without aborting anything. */
  public static void requireAbortable() throws IOException {
    exchange(request(SOCK_DESTROY, NLM_F_ACK, AF_INET, 0, new byte[ID_BYTES]), _ -> {});
  }

  private static byte[] request(short type, int flags, byte family, int states, byte[] id) {
    return ByteBuffer.allocate(REQUEST_BYTES)
        .order(ByteOrder.nativeOrder())
        .putInt(0, REQUEST_BYTES)
        .putShort(4, type)
        .putShort(6, (short) (NLM_F_REQUEST | flags))
        .put(HEADER_BYTES, family)
        .put(HEADER_BYTES + 1, IPPROTO_TCP)
        .putInt(HEADER_BYTES + 4, states)
        .put(HEADER_BYTES + 8, id)
        .array();
  }

  /** The kernel responds within these calls, so none of them waits. */
  private static void exchange(byte[] request, Consumer<ByteBuffer> messages) throws IOException {
    int socket =
        Libc.require(
            Libc.call("socket", AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG),
            "socket");
    try (Arena arena = Arena.ofConfined()) {
      long sent = arena.allocateFrom(JAVA_BYTE, request).address();
      var _ = Libc.require(Libc.call("write", socket, sent, request.length), "sock_diag");
      MemorySegment buffer = arena.allocate(RESPONSE_BYTES);
      boolean hasMore = true;
      while (hasMore) {
        int size =
            Libc.require(Libc.call("read", socket, buffer.address(), RESPONSE_BYTES), "sock_diag");
        hasMore = parse(buffer.asSlice(0, size).asByteBuffer(), messages);
      }
    } finally {
      var _ = Libc.call("close", socket);
    }
  }

  /** Returns false after the response's last datagram. */
  private static boolean parse(ByteBuffer datagram, Consumer<ByteBuffer> messages)
      throws IOException {
    datagram.order(ByteOrder.nativeOrder());
    for (int at = 0; at < datagram.limit(); at += (datagram.getInt(at) + 3) & ~3) {
      short type = datagram.getShort(at + 4);
      if (type == NLMSG_ERROR || type == NLMSG_DONE) {
        int result = datagram.getInt(at + HEADER_BYTES);
        var _ = Libc.require(result == -ENOENT ? 0 : result, "sock_diag");
        return false;
      }
      messages.accept(datagram.slice(at + HEADER_BYTES, datagram.getInt(at) - HEADER_BYTES));
    }
    return true;
  }
}
