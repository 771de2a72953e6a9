package dev.trivet.bench.apps;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.primitives.Bytes;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class FastCgiTest {
  private static final byte[] END = record(3, "\0".repeat(8));

  @Test
  void aLargeBodyIsSplitIntoRecordsAndEachStreamIsEnded() throws IOException {
    ByteBuffer request = ByteBuffer.wrap(FastCgi.encode(Map.of("A", "bc"), new byte[70_000]));

    List<String> records = new ArrayList<>();
    while (request.hasRemaining()) {
      int length = request.getChar(request.position() + 4);
      records.add(request.get(request.position() + 1) + ":" + length);
      request.position(request.position() + 8 + length);
    }

    assertThat(records).containsExactly("1:8", "4:11", "4:0", "5:65535", "5:4465", "5:0");
  }

  @Test
  void aResponseIsJoinedFromItsRecords() throws IOException {
    Response response =
        decode(
            record(6, "Status: 302 Found\r\nSet-Cookie: a=1; path=/\r\nset-co"),
            record(7, "a warning"),
            record(6, "okie: b=x=y\r\n\r\nStatus: 500\r\nSet-Cookie: c=3"),
            END);

    assertThat(response)
        .isEqualTo(
            new Response(
                302, Map.of("a", "1", "b", "x=y"), "Status: 500\r\nSet-Cookie: c=3", "a warning"));
  }

  @Test
  void aResponseWithoutItsEndIsAFailure() {
    assertThatThrownBy(() -> decode(record(6, "A: b\r\n\r\n</html>")))
        .hasMessageContaining("before the end of its response");
  }

  @Test
  void aPageMustSucceedHaveItsTextAndBeComplete() throws IOException {
    Response good = Response.parse("A: b\r\n\r\nnew</html>", "");
    Response cut = Response.parse("A: b\r\n\r\nnew", "");
    Response failed = Response.parse("Status: 500\r\n\r\nnew</html>", "Fatal error");

    assertThat(good.requirePage("new")).isSameAs(good);
    assertThatThrownBy(() -> good.requirePage("newer")).hasMessageContaining("'newer'");
    assertThatThrownBy(good::requireRedirect).hasMessageContaining("status 200");
    assertThatThrownBy(() -> cut.requirePage("new")).hasMessageContaining("'</html>'");
    assertThatThrownBy(() -> failed.requirePage("new")).hasMessageContaining("Fatal error");
  }

  private static Response decode(byte[]... records) throws IOException {
    return FastCgi.decode(new ByteArrayInputStream(Bytes.concat(records)));
  }

  /** A record with three bytes of padding. */
  private static byte[] record(int type, String content) {
    byte[] header = {1, (byte) type, 0, 1, 0, (byte) content.length(), 3, 0};
    return Bytes.concat(header, content.getBytes(UTF_8), new byte[3]);
  }
}
