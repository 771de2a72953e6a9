package dev.trivet.s3import;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.client.BlobSource;
import dev.trivet.common.Digests;
import dev.trivet.proto.blobs.Part;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import org.junit.jupiter.api.Test;

final class ObjectMd5Test {
  @Test
  void onlyPartsThatWereReadAsTheyAreStoredCount() throws IOException {
    ObjectMd5 complete = new ObjectMd5(true);
    ObjectMd5 resumed = new ObjectMd5(true);

    var _ = Digests.md5Hex(complete.observing(source("a")).open());
    upload(complete, "ab");
    upload(complete, "c");
    resumed.endPart(part("ab"));
    upload(resumed, "c");

    assertThat(complete.matches(Digests.md5Hex(source("abc").open()))).isTrue();
    assertThat(resumed.matches(Digests.md5Hex(source("abc").open()))).isFalse();
    assertThat(resumed.matches(Digests.md5Hex(source("c").open()))).isFalse();
  }

  private static void upload(ObjectMd5 whole, String text) throws IOException {
    var _ = Digests.md5Hex(whole.observing(source(text)).open());
    whole.endPart(part(text));
  }

  private static Part part(String text) throws IOException {
    return Part.newBuilder().setEtag(Digests.md5Hex(source(text).open())).build();
  }

  private static BlobSource source(String text) {
    return () -> new ByteArrayInputStream(text.getBytes(UTF_8));
  }
}
