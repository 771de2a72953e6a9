package dev.trivet.s3import;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.client.BlobSource;
import dev.trivet.proto.blobs.Part;
import dev.trivet.transfer.Hashes;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import org.junit.jupiter.api.Test;

final class ObjectMd5Test {
  @Test
  void onlyPartsThatWereReadAsTheyAreStoredCount() throws IOException {
    ObjectMd5 complete = new ObjectMd5(true);
    ObjectMd5 resumed = new ObjectMd5(true);

    var _ = Hashes.md5Of(complete.observing(source("a")));
    upload(complete, "ab");
    upload(complete, "c");
    resumed.endPart(part("ab"));
    upload(resumed, "c");

    assertThat(complete.matches(Hashes.md5Of(source("abc")))).isTrue();
    assertThat(resumed.matches(Hashes.md5Of(source("abc")))).isFalse();
    assertThat(resumed.matches(Hashes.md5Of(source("c")))).isFalse();
  }

  private static void upload(ObjectMd5 whole, String text) throws IOException {
    var _ = Hashes.md5Of(whole.observing(source(text)));
    whole.endPart(part(text));
  }

  private static Part part(String text) throws IOException {
    return Part.newBuilder().setEtag(Hashes.md5Of(source(text))).build();
  }

  private static BlobSource source(String text) {
    return () -> new ByteArrayInputStream(text.getBytes(UTF_8));
  }
}
