package dev.trivet.api.s3;

import static dev.trivet.api.s3.S3Node.randomBytes;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.primitives.Bytes;
import com.google.protobuf.ByteString;
import dev.trivet.api.s3.http.RawConnection;
import dev.trivet.api.s3.http.RawConnection.Response;
import dev.trivet.proto.etcd.KVGrpc;
import dev.trivet.proto.etcd.PutRequest;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.model.S3Object;
import software.amazon.awssdk.services.s3.presigner.S3Presigner;

/** Requests that no SDK would send, and slow ones. The bucket is public, so none is signed. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("system")
final class S3RawRequestsTest {
  private static final String FORM = "Content-Type: multipart/form-data; boundary=cut";
  private static final int SLOW_UPLOADS = 100;

  private S3Node node;
  private String bucket = "";

  @BeforeAll
  void startNode(@TempDir Path directory) throws Exception {
    node = new S3Node(directory);
  }

  @AfterAll
  void stopNode() {
    node.close();
  }

  @BeforeEach
  void createBucket() {
    bucket = node.newPublicBucket("s3:*");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          /k               | Content-MD5: 1B2M2Y8AsgTpgAmY7PhCfg==   | 400 BadDigest
          /k               | Content-MD5: short                      | 400 InvalidDigest
          /k               | x-amz-checksum-crc32: AAAAAA==          | 400 BadDigest
          /k               | x-amz-checksum-crc64nvme: AAAAAAAAAAA=  | 400 BadDigest
          /k               | x-amz-checksum-xxhash3: AAAAAAAAAAA=    | 501 NotImplemented
          /k               | x-amz-tagging: a=1&a=2                  | 400 InvalidTag
          /k               | x-amz-expected-bucket-owner: other      | 403 AccessDenied
          /k               | x-amz-object-lock-mode: COMPLIANCE      | 400 InvalidArgument
          /k               | Content-Length: 6                       | 400 BadRequest
          /k?renameObject  | Accept: */*                             | 501 NotImplemented
          /k?partNumber=1  | Accept: */*                             | 400 InvalidArgument
          /%ff             | Accept: */*                             | 400 InvalidURI
          /%f              | Accept: */*                             | 400 InvalidURI
          """)
  void aBadPutGetsItsErrorAndStoresNothing(String path, String header, String error)
      throws IOException {
    Response response = request("PUT", path, "hello", header);

    assertThat(response.summary()).isEqualTo(error);
    assertThat(response.body())
        .contains("<RequestId>" + response.headers().get("x-amz-request-id") + "<");
    assertThat(keys()).isEmpty();
  }

  @Test
  void oversizedKeysHeadersAndBodiesAreRejected() throws IOException {
    assertThat(request("PUT", "/" + "k".repeat(1025), "").summary())
        .isEqualTo("400 KeyTooLongError");
    assertThat(request("PUT", "/k", "", "x-amz-meta-a: " + "v".repeat(9000)).summary())
        .isEqualTo("400 MetadataTooLarge");
    assertThat(request("PUT", "/k", "", "Cookie: " + "v".repeat(20_000)).summary())
        .isEqualTo("400 RequestHeaderSectionTooLarge");
    try (RawConnection client = new RawConnection(node.port())) {
      assertThat(client.sendHead("PUT /" + bucket + "/k", 6L << 30).read().summary())
          .isEqualTo("400 EntityTooLarge");
    }
  }

  @Test
  void theCheckValueOfCrc64NvmeIsAccepted() throws IOException {
    assertThat(
            request("PUT", "/k", "123456789", "x-amz-checksum-crc64nvme: rosUhgp5mIg=").summary())
        .isEqualTo("200");
  }

  @ParameterizedTest
  @ValueSource(ints = {5, 500_000})
  void aTruncatedBodyStoresNothing(int sentBytes) throws IOException {
    try (RawConnection client = new RawConnection(node.port())) {
      client
          .sendHead("PUT /" + bucket + "/k", sentBytes + 1)
          .send(new byte[sentBytes])
          .shutdownOutput();

      assertThat(client.read().summary()).isEqualTo("400 IncompleteBody");
    }
    assertThat(keys()).isEmpty();
  }

  @Test
  void continueIsSentOnlyIfTheRequestCanSucceed() throws IOException {
    String[] headers = {"Expect: 100-continue", "If-None-Match: *"};
    try (RawConnection client = new RawConnection(node.port())) {
      assertThat(client.sendHead("PUT /" + bucket + "/k", 5, headers).read().status())
          .isEqualTo(100);
      assertThat(client.send("hello").read().status()).isEqualTo(200);

      assertThat(client.sendHead("PUT /" + bucket + "/k", 5, headers).read().summary())
          .isEqualTo("412 PreconditionFailed");
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "<Delete><Object><Key>k</Key></Object>",
        "<Remove><Object><Key>k</Key></Object></Remove>",
        "<Delete><Object><Key>k</Key><Key>l</Key></Object></Delete>",
        "<!DOCTYPE Delete [<!ENTITY e 'k'>]><Delete><Object><Key>&e;</Key></Object></Delete>"
      })
  void malformedXmlDeletesNothing(String document) throws IOException {
    request("PUT", "/k", "x");

    assertThat(request("POST", "?delete", document).summary()).isEqualTo("400 MalformedXML");
    assertThat(keys()).containsExactly("k");
  }

  @Test
  void usersTextCannotAddAHeader() throws IOException {
    request("PUT", "/k?x-amz-meta-a=1%0D%0ASet-Cookie:%20x", "x");

    assertThat(request("GET", "/k", "").headers())
        .containsEntry("x-amz-meta-a", "=?UTF-8?B?MQ0KU2V0LUNvb2tpZTogeA==?=")
        .doesNotContainKey("set-cookie");
  }

  @Test
  void aFormUploadsItsFileUnlessItIsTruncated() throws IOException {
    String file = "\r\n--cu".repeat(30_000);
    String form =
        "--cut\r\nContent-Disposition: form-data; name=\"key\"\r\n\r\nup/${filename}\r\n"
            + "--cut\r\nContent-Disposition: form-data; name=\"file\"; filename=\"C:\\a.txt\"\r\n\r\n"
            + file;

    assertThat(request("POST", "", form, FORM).summary()).isEqualTo("400 MalformedPOSTRequest");
    assertThat(keys()).isEmpty();
    assertThat(request("POST", "", form + "\r\n--cut--\r\n", FORM).summary()).isEqualTo("204");
    assertThat(request("GET", "/up/a.txt", "").body()).isEqualTo(file);
  }

  @Test
  void aFormsFilenameIsFilledIntoEveryFieldUpToALimit() throws IOException {
    String form =
        """
        --cut
        Content-Disposition: form-data; name="key"

        k
        --cut
        Content-Disposition: form-data; name="x-amz-meta-name"

        was ${filename}
        --cut
        Content-Disposition: form-data; name="file"; filename="a.txt"

        x
        --cut--
        """
            .replace("\n", "\r\n");
    String inflated =
        form.replace("was ", "${filename}".repeat(500)).replace("a.txt", "a".repeat(200));

    assertThat(request("POST", "", form, FORM).summary()).isEqualTo("204");
    assertThat(request("GET", "/k", "").headers()).containsEntry("x-amz-meta-name", "was a.txt");
    assertThat(request("POST", "", inflated, FORM).summary())
        .isEqualTo("400 MaxPostPreDataLengthExceededError");
  }

  @Test
  void aReadIgnoresUnknownParametersButNotTheSubresourcesOfAmazonS3() throws IOException {
    request("PUT", "/font", "text");

    for (String query : List.of("v=2", "1700000000", "dd67030699838ea6", "v=", "download", "=")) {
      assertThat(request("GET", "/font?" + query, "").body()).as(query).isEqualTo("text");
    }
    assertThat(request("GET", "?1700000000", "").body()).contains("<Key>font</Key>");
    for (String path : List.of("/font?torrent", "?website", "?encryption=", "?metrics&id=1")) {
      assertThat(request("GET", path, "").summary()).as(path).isEqualTo("501 NotImplemented");
    }
  }

  @Test
  void aSubresourceThatAmazonAddsLaterIsNotTakenForThePlainRead() throws IOException {
    request("PUT", "/k", "text");

    assertThat(
            S3Node.errorOf(() ->
                node.client()
                    .getObjectAsBytes(get ->
                        get.bucket(bucket)
                            .key("k")
                            .overrideConfiguration(
                                call -> call.putRawQueryParameter("novelty", "")))))
        .isEqualTo("501 NotImplemented");
    assertThat(request("GET", "/k?novelty", "", "amz-sdk-invocation-id: 1").summary())
        .isEqualTo("501 NotImplemented");
  }

  @Test
  void anObjectHasNoAnnotationsAndIsCopiedWithoutThem() throws IOException {
    request("PUT", "/k", "text");
    String source = "x-amz-copy-source: " + bucket + "/k";

    assertThat(
            request("PUT", "/copy", "", source, "x-amz-object-annotation-directive: EXCLUDE")
                .summary())
        .isEqualTo("200");
    assertThat(
            node.client().listObjectAnnotations(list -> list.bucket(bucket).key("k")).annotations())
        .isEmpty();
    assertThat(request("GET", "/k?annotation&annotationName=a", "").summary())
        .isEqualTo("404 NoSuchAnnotation");
  }

  @Test
  void aPolicyOrAFormInAnotherEncodingIsRejected() throws IOException {
    String policy =
        """
        {"Statement": [{"Effect": "Deny", "Principal": "*", "Action": "s3:GetObject",
          "Resource": "arn:aws:s3:::%s/Verträge/*"}]}
        """
            .formatted(bucket);
    String form =
        "--cut\r\nContent-Disposition: form-data; name=\"key\"\r\n\r\nVerträge\r\n--cut--";

    assertThat(sendLatin1("PUT /" + bucket + "?policy", policy))
        .contains("MalformedPolicy", "not UTF-8");
    assertThat(sendLatin1("POST /" + bucket, form, FORM)).contains("not UTF-8");
  }

  private String sendLatin1(String target, String text, String... headers) throws IOException {
    byte[] body = text.getBytes(StandardCharsets.ISO_8859_1);
    try (RawConnection client = new RawConnection(node.port())) {
      return client.sendHead(target, body.length, headers).send(body).read().body();
    }
  }

  @Test
  void aWrongSignatureIsReportedWithWhatTheServerSigned() throws IOException {
    String link;
    try (S3Presigner presigner = node.presigner()) {
      link =
          presigner
              .presignGetObject(get ->
                  get.signatureDuration(Duration.ofHours(1))
                      .getObjectRequest(b -> b.bucket(bucket).key("k")))
              .url()
              .getQuery();
    }

    Response response = request("GET", "/k?" + link, "", "Host: upstream:9000");

    assertThat(response.summary()).isEqualTo("403 SignatureDoesNotMatch");
    assertThat(response.body())
        .contains("<StringToSign>AWS4-HMAC-SHA256", "<CanonicalRequest>GET", "host:upstream:9000");
  }

  @Test
  void aHundredStalledUploadsBlockNoOtherUploadAndThenComplete() throws IOException {
    byte[] half = randomBytes(400_000);
    // Larger than one spooled segment.
    byte[] large = randomBytes((33 << 20) + 1);
    List<RawConnection> slow = new ArrayList<>();
    try {
      for (int i = 0; i < SLOW_UPLOADS; i++) {
        RawConnection client = new RawConnection(node.port());
        slow.add(client);
        client.sendHead("PUT /" + bucket + "/slow-" + i, 2L * half.length, "Expect: 100-continue");
        assertThat(client.read().summary()).isEqualTo("100");
        client.send(half);
      }

      node.client().putObject(put -> put.bucket(bucket).key("large"), RequestBody.fromBytes(large));
      assertThat(request("PUT", "/small", "x").summary()).isEqualTo("200");
      KVGrpc.newBlockingStub(node.grpc())
          .put(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build());

      for (RawConnection client : slow) {
        assertThat(client.send(half).read().summary()).isEqualTo("200");
      }
    } finally {
      for (RawConnection client : slow) {
        client.close();
      }
    }
    assertThat(Arrays.mismatch(read("large"), large)).isEqualTo(-1);
    assertThat(List.of(read("slow-0"), read("slow-99"))).containsOnly(Bytes.concat(half, half));
  }

  private byte[] read(String key) {
    return node.client().getObjectAsBytes(get -> get.bucket(bucket).key(key)).asByteArrayUnsafe();
  }

  private List<String> keys() {
    return node.client().listObjectsV2(list -> list.bucket(bucket)).contents().stream()
        .map(S3Object::key)
        .toList();
  }

  private Response request(String method, String path, String body, String... headers)
      throws IOException {
    return RawConnection.request(node.port(), method + " /" + bucket + path, body, headers);
  }
}
