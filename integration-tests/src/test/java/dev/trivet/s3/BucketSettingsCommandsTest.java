package dev.trivet.s3;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The commands for a bucket's policy, CORS and lifecycle rules. */
@Tag("system")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class BucketSettingsCommandsTest {
  private final Path file;
  private final InProcessNode node;

  BucketSettingsCommandsTest(@TempDir Path directory) throws IOException {
    file = directory.resolve("setting.json");
    node = new InProcessNode(directory.resolve("node"));
    node.importKey();
    List.of("site", "plain").forEach(node.client.blobs()::createBucket);
  }

  @AfterAll
  void stop() {
    node.close();
  }

  @Test
  void whatIsSetIsShownAgainAndInForceForS3UntilItIsRemoved() throws IOException {
    setAndShow(
        "policy",
        """
        {"Statement": [{"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::site/ä/*"}]}
        """);
    setAndShow(
        "cors",
        """
        {"CORSRules": [{"AllowedOrigins": ["https://a.test"], "AllowedMethods": ["GET", "PUT"], "MaxAgeSeconds": 60}]}
        """);
    setAndShow(
        "lifecycle",
        """
        {"Rules": [
          {"ID": "7", "Status": "Enabled", "Expiration": {"Days": 30},
           "Filter": {"And": {"Prefix": "logs/", "Tags": [{"Key": "a", "Value": "1"}], "ObjectSizeLessThan": 9}}},
          {"ID": "old", "Status": "Disabled", "Filter": {"Prefix": ""}, "Expiration": {"ExpiredObjectDeleteMarker": true},
           "NoncurrentVersionExpiration": {"NoncurrentDays": 3, "NewerNoncurrentVersions": 2},
           "AbortIncompleteMultipartUpload": {"DaysAfterInitiation": 1}}]}
        """);

    assertThat(node.s3.getBucketPolicy(get -> get.bucket("site")).policy()).contains("site/ä/*");
    assertThat(
            node.s3
                .getBucketCors(get -> get.bucket("site"))
                .corsRules()
                .getFirst()
                .allowedMethods())
        .containsExactly("GET", "PUT");
    assertThat(
            node.s3
                .getBucketLifecycleConfiguration(get -> get.bucket("site"))
                .rules()
                .getFirst()
                .filter()
                .and()
                .prefix())
        .isEqualTo("logs/");
    for (String setting : List.of("policy", "cors", "lifecycle")) {
      node.run(0, "bucket " + setting + " site --remove");
      assertThat(node.run(0, "bucket " + setting + " site")).contains("site has no");
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          policy    | ''                                                          | is empty
          policy    | {"Id": "Verträge"}                                          | not UTF-8
          cors      | {"CORSRules": [{"AllowedOrigins": ["*"]}]}                  | needs AllowedOrigin and AllowedMethod
          cors      | {"CORSRules": []} {}                                        | not valid JSON
          lifecycle | {"Rules": [{"Status": "Enabled", "Filter": "logs/"}]}       | Filter must be an object
          lifecycle | {"Rules": [{"Status": "Enabled", "Filter": {"Prefx": ""}}]} | cannot contain Prefx
          """)
  void aMistakeIsRejectedWithItsCause(String setting, String json, String cause)
      throws IOException {
    Files.writeString(file, json, StandardCharsets.ISO_8859_1);

    assertThat(node.run(2, "bucket " + setting + " plain " + file)).contains(cause);
    assertThat(node.run(0, "bucket " + setting + " plain")).contains("plain has no");
  }

  private void setAndShow(String setting, String json) throws IOException {
    node.run(0, "bucket " + setting + " site " + Files.writeString(file, json));

    assertThat(JsonParser.parseString(node.run(0, "bucket " + setting + " site")))
        .isEqualTo(JsonParser.parseString(json));
  }
}
