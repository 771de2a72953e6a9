package dev.trivet.api.s3;

import static dev.trivet.api.ApiCluster.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.api.monitor.MonitoredNode;
import dev.trivet.api.monitor.Scrape;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.ObjectIdentifier;

@Timeout(120)
final class S3MonitoringTest {
  @Test
  void requestsAreCountedAndDestructiveOnesAreAudited(@TempDir Path directory) throws Exception {
    try (S3Node node = new S3Node(directory)) {
      S3Client s3 = node.client();
      String bucket = node.newBucket();
      var _ =
          s3.putObject(put -> put.bucket(bucket).key("a"), RequestBody.fromBytes(new byte[9000]));
      var _ = s3.getObjectAsBytes(get -> get.bucket(bucket).key("a"));
      assertThat(S3Node.errorOf(() -> s3.deleteBucket(delete -> delete.bucket(bucket))))
          .isEqualTo("409 BucketNotEmpty");
      await().atMost(PATIENCE).until(() -> MonitoredNode.audit(node.grpc()).size() == 3);
      ObjectIdentifier object = ObjectIdentifier.builder().key("a").build();
      var _ = s3.deleteObjects(all -> all.bucket(bucket).delete(each -> each.objects(object)));
      await().atMost(PATIENCE).until(() -> MonitoredNode.audit(node.grpc()).size() == 4);
      try (S3Client rejected =
          node.builder()
              .credentialsProvider(() -> AwsBasicCredentials.create("UNKNOWN", "wrong"))
              .httpClientBuilder(UrlConnectionHttpClient.builder())
              .build()) {
        assertThat(
                S3Node.errorOf(() -> rejected.deleteObject(one -> one.bucket(bucket).key("b\n"))))
            .isEqualTo("403 InvalidAccessKeyId");
      }

      await().atMost(PATIENCE).until(() -> MonitoredNode.audit(node.grpc()).size() == 5);
      assertThat(MonitoredNode.audit(node.grpc()))
          .extracting(line ->
              line.replaceFirst("access_key_id=\"\\w{20}\" ", "KEY ")
                  .replace(" from=127.0.0.1 via=", " ")
                  .replace('"', '\''))
          .containsExactly(
              "user='' grpc action=AccessKeys/Create result=OK target_user='alice'",
              "user='alice' s3 action=CreateBucket result=OK KEY bucket='bucket-1'",
              "user='alice' s3 action=DeleteBucket result=BucketNotEmpty KEY bucket='bucket-1'",
              "user='alice' s3 action=DeleteObjects result=OK KEY bucket='bucket-1' deleted=1 key='a'",
              "user='' s3 action=DeleteObject result=InvalidAccessKeyId bucket='bucket-1'"
                  + " key='b\\u000a'");
      Scrape scrape = Scrape.of(node.grpc().authority());
      String requests = "trivet_s3_requests_total";
      assertThat(scrape.sum(requests, "operation=GetObject", "status=2xx")).isEqualTo(1);
      assertThat(scrape.sum(requests, "status=4xx")).isEqualTo(2);
      assertThat(scrape.sum("trivet_bucket_requests_total", "bucket=bucket-1")).isEqualTo(6);
      assertThat(scrape.sum("trivet_bucket_sent_bytes_total")).isBetween(9000.0, 11_000.0);
      assertThat(scrape.sum("trivet_received_bytes_total", "api=s3")).isBetween(9000.0, 11_000.0);
      for (String step : List.of("commit", "fsync", "apply")) {
        assertThat(scrape.sum("trivet_raft_" + step + "_duration_seconds_count"))
            .as(step)
            .isGreaterThanOrEqualTo(4);
      }
    }
  }
}
