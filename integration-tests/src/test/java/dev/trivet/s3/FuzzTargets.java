package dev.trivet.s3;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.api.s3.auth.Authenticated;
import dev.trivet.api.s3.auth.Identity;
import dev.trivet.api.s3.auth.RequestHead;
import dev.trivet.api.s3.auth.S3AuthException;
import dev.trivet.api.s3.auth.S3Authenticator;
import dev.trivet.api.s3.auth.SdkSigning;
import dev.trivet.api.s3.auth.SdkSigning.Mode;
import dev.trivet.api.s3.auth.SdkSigning.Sent;
import dev.trivet.api.s3.http.FormReader;
import dev.trivet.api.s3.http.RequestTarget;
import dev.trivet.api.s3.policy.AccessRequest;
import dev.trivet.api.s3.policy.BucketPolicy;
import dev.trivet.api.s3.policy.MalformedPolicyException;
import dev.trivet.api.s3.policy.S3Action;
import dev.trivet.api.s3.xml.XmlElement;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Jazzer targets for the parsers that read S3 requests. Each may throw only its own error type, and
 * has a property beyond that.
 */
public final class FuzzTargets {
  private static final byte[] CONTENT = "hello, world".getBytes(UTF_8);
  private static final List<Mode> CHUNKED =
      List.of(Mode.SIGNED_CHUNKS, Mode.SIGNED_TRAILER, Mode.UNSIGNED_TRAILER);

  private FuzzTargets() {}

  /** The input is a request line's path, its query, and then one header per line. */
  public static final class Signature {
    private static final S3Authenticator AUTHENTICATOR = SdkSigning.authenticatorAt(SdkSigning.NOW);

    private Signature() {}

    static List<byte[]> seeds() {
      return Arrays.stream(Mode.values())
          .map(mode -> text(SdkSigning.sign(mode, CONTENT).head()))
          .toList();
    }

    private static byte[] text(RequestHead head) {
      StringBuilder text = new StringBuilder(head.rawPath() + "\n" + head.rawQuery());
      new TreeMap<>(head.headers())
          .forEach((name, values) -> text.append("\n" + name + ":" + values.getFirst()));
      return text.toString().getBytes(ISO_8859_1);
    }

    /** Only the object that was signed for may be reached with the key's identity. */
    public static void fuzzerTestOneInput(byte[] input) {
      String[] lines = (new String(input, ISO_8859_1) + "\n").split("\n", -1);
      Map<String, List<String>> headers = new HashMap<>();
      for (int i = 2; i < lines.length; i++) {
        String[] pair = lines[i].split(":", 2);
        if (pair.length == 2) {
          headers.computeIfAbsent(pair[0], _ -> new ArrayList<>()).add(pair[1]);
        }
      }
      try {
        Identity identity =
            AUTHENTICATOR
                .authenticate(new RequestHead("PUT", lines[0], lines[1], headers))
                .identity();
        if (!identity.isAnonymous()
            && !java.net.URLDecoder.decode(lines[0], UTF_8).equals("/bucket/key")) {
          throw new AssertionError("accepted a signature for another path");
        }
      } catch (S3AuthException _) {
        // Rejected properly.
      }
    }
  }

  /** The input is a byte that selects a validly signed request, and then its body. */
  public static final class Chunks {
    private static final S3Authenticator AUTHENTICATOR = SdkSigning.authenticatorAt(SdkSigning.NOW);
    private static final List<Sent> REQUESTS =
        CHUNKED.stream().map(mode -> SdkSigning.sign(mode, CONTENT)).toList();

    private Chunks() {}

    static List<byte[]> seeds() {
      return IntStream.range(0, REQUESTS.size())
          .mapToObj(i ->
              ByteBuffer.allocate(1 + REQUESTS.get(i).body().length)
                  .put((byte) i)
                  .put(REQUESTS.get(i).body())
                  .array())
          .toList();
    }

    /** An accepted body has the declared length and, if it is signed, the signed content. */
    public static void fuzzerTestOneInput(byte[] input) throws IOException {
      if (input.length == 0) {
        return;
      }
      int choice = Math.floorMod(input[0], REQUESTS.size());
      Authenticated request = AUTHENTICATOR.authenticate(REQUESTS.get(choice).head());
      try {
        byte[] decoded =
            request.body(new ByteArrayInputStream(input, 1, input.length - 1)).readAllBytes();
        boolean isSigned = CHUNKED.get(choice) != Mode.UNSIGNED_TRAILER;
        if (decoded.length != CONTENT.length || (isSigned && !Arrays.equals(decoded, CONTENT))) {
          throw new AssertionError("accepted a body that was not signed");
        }
      } catch (S3AuthException _) {
        // Rejected properly.
      }
    }
  }

  /** The input is a request document. */
  public static final class Xml {
    private Xml() {}

    static List<byte[]> seeds() {
      return Stream.of(
              "<Delete xmlns='urn:s3'><Quiet>true</Quiet><Object><Key>a&amp;&#x20AC;<![CDATA[<]]></Key></Object></Delete>",
              "<?xml version='1.0' encoding='UTF-8'?><!-- comment --><Delete><Object/></Delete>",
              "<!DOCTYPE Delete [<!ENTITY e 'text'>]><Delete>&e;</Delete>")
          .map(text -> text.getBytes(UTF_8))
          .toList();
    }

    /** Without entities, a document's text is never longer than the document. */
    public static void fuzzerTestOneInput(byte[] input) {
      try {
        if (length(XmlElement.parse(input, "Delete")) > input.length) {
          throw new AssertionError("the document expanded");
        }
      } catch (dev.trivet.api.s3.errors.S3Exception _) {
        // Rejected properly.
      }
    }

    private static int length(XmlElement element) {
      return element.text().length() + element.children().stream().mapToInt(Xml::length).sum();
    }
  }

  /** The input is a bucket policy. */
  public static final class Policy {
    private Policy() {}

    static List<byte[]> seeds() {
      return List.of(
          """
          {"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"AWS":["alice"]},"Action":"s3:Get*",
          "Resource":"arn:aws:s3:::b/${aws:username}/*","Condition":{"IpAddress":{"aws:SourceIp":"192.0.2.0/24"},
          "NumericLessThanIfExists":{"s3:max-keys":5}}}]}
          """
              .getBytes(UTF_8));
    }

    /**
     * A policy that is not public allows nothing to an anonymous caller from an unknown network.
     */
    public static void fuzzerTestOneInput(byte[] input) {
      BucketPolicy policy;
      try {
        policy = BucketPolicy.parse(new String(input, UTF_8), "b");
      } catch (MalformedPolicyException _) {
        return;
      }
      AccessRequest request = AccessRequest.of(S3Action.GET_OBJECT, "b", "alice/k");
      var _ = policy.evaluate("", request.with("aws:SourceIp", "192.0.2.1"));
      if (policy.evaluate("", request) == BucketPolicy.Decision.ALLOW && !policy.isPublic()) {
        throw new AssertionError("a private policy allowed an anonymous request");
      }
    }
  }

  /** The input is the body of a browser's upload. */
  public static final class Form {
    private Form() {}

    static List<byte[]> seeds() {
      String part = "--b\r\nContent-Disposition: form-data; name=%s\r\n\r\n%s\r\n";
      return List.of(
          (part.formatted("key", "k") + part.formatted("file; filename=\"a/b\"", "text") + "--b--")
              .getBytes(UTF_8));
    }

    /** The file is a piece of the body, and holds no delimiter. */
    public static void fuzzerTestOneInput(byte[] input) throws IOException {
      try {
        FormReader form =
            FormReader.open("multipart/form-data; boundary=b", new ByteArrayInputStream(input));
        String file = new String(form.file().readAllBytes(), ISO_8859_1);
        if (file.contains("\r\n--b") || !new String(input, ISO_8859_1).contains(file)) {
          throw new AssertionError("the file is not one part of the form");
        }
      } catch (dev.trivet.api.s3.errors.S3Exception _) {
        // Rejected properly.
      }
    }
  }

  /** The input is the target of a request line. */
  public static final class Target {
    private Target() {}

    static List<byte[]> seeds() {
      return List.of(
          "http://host/bucket/a%20b/%E2%82%AC?versionId=1&tagging&x=a+b".getBytes(UTF_8));
    }

    /** A bucket's name never reaches into the key. */
    public static void fuzzerTestOneInput(byte[] input) {
      try {
        if (RequestTarget.parse(new String(input, ISO_8859_1), null, List.of())
            .bucket()
            .contains("/")) {
          throw new AssertionError("a bucket's name has a slash");
        }
      } catch (dev.trivet.api.s3.errors.S3Exception _) {
        // Rejected properly.
      }
    }
  }
}
