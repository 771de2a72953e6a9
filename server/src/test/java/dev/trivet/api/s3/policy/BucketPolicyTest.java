package dev.trivet.api.s3.policy;

import static dev.trivet.api.s3.policy.BucketPolicy.Decision.ALLOW;
import static dev.trivet.api.s3.policy.BucketPolicy.Decision.DENY;
import static dev.trivet.api.s3.policy.BucketPolicy.Decision.NONE;
import static dev.trivet.api.s3.policy.S3Action.DELETE_OBJECT;
import static dev.trivet.api.s3.policy.S3Action.GET_OBJECT;
import static dev.trivet.api.s3.policy.S3Action.LIST_BUCKET;
import static dev.trivet.api.s3.policy.S3Action.PUT_OBJECT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class BucketPolicyTest {
  private static final String PUBLIC_READ =
      "{'Effect':'Allow','Principal':'*','Action':'s3:GetObject','Resource':'arn:aws:s3:::b/*'}";

  @Test
  void publicReadAllowsOnlyReadingObjects() {
    BucketPolicy policy = policy(PUBLIC_READ);

    assertThat(policy.isPublic()).isTrue();
    assertThat(policy.evaluate("", on(GET_OBJECT, "a/b"))).isEqualTo(ALLOW);
    assertThat(policy.evaluate("", on(PUT_OBJECT, "a/b"))).isEqualTo(NONE);
    assertThat(policy.evaluate("", on(LIST_BUCKET, ""))).isEqualTo(NONE);
  }

  @ParameterizedTest
  @CsvSource({
    "IpAddress, aws:SourceIp, 10.0.0.0/24, false",
    "IpAddress, aws:SourceIp, 2001:db8::/32, false",
    "IpAddress, aws:SourceIp, 0.0.0.0/1, true",
    "IpAddress, aws:SourceIp, ::/8, true",
    "NotIpAddress, aws:SourceIp, 10.0.0.0/24, true",
    "StringLike, aws:username, *, false",
    "StringLike, aws:Referer, https://example.com/*, true"
  })
  void aPolicyIsPublicUnlessItIsLimitedToUsersOrFixedNetworks(
      String operator, String key, String value, boolean isPublic) {
    String condition = ",'Condition':{'%s':{'%s':'%s'}}}".formatted(operator, key, value);

    assertThat(policy(PUBLIC_READ.replace("}", condition)).isPublic()).isEqualTo(isPublic);
  }

  @Test
  void aDenyOverridesAnAllowForTheUsersThatItNames() {
    BucketPolicy policy =
        policy(
            """
            {'Effect':'Allow','Principal':{'AWS':['arn:aws:iam:::user/alice','bob']},'Action':'S3:*object','Resource':'*'},
            {'Effect':'Deny','Principal':{'AWS':'bob'},'NotAction':'s3:Get*','NotResource':'arn:aws:s3:::b/tmp/?*.txt'}
            """);

    assertThat(policy.isPublic()).isFalse();
    assertThat(policy.evaluate("alice", on(DELETE_OBJECT, "k"))).isEqualTo(ALLOW);
    assertThat(policy.evaluate("bob", on(DELETE_OBJECT, "tmp/.txt"))).isEqualTo(DENY);
    assertThat(policy.evaluate("bob", on(DELETE_OBJECT, "tmp/a.txt.txt"))).isEqualTo(ALLOW);
    assertThat(policy.evaluate("bob", on(GET_OBJECT, "k"))).isEqualTo(ALLOW);
    assertThat(policy.evaluate("carol", on(GET_OBJECT, "k"))).isEqualTo(NONE);
    assertThat(policy.evaluate("", on(GET_OBJECT, "k"))).isEqualTo(NONE);
  }

  @Test
  void theUserNameIsLiteralTextAndAbsentForAnonymousCallers() {
    BucketPolicy policy = policy(PUBLIC_READ.replace("b/*", "b/home/${aws:username}/*"));

    assertThat(policy.evaluate("alice", on(GET_OBJECT, "home/alice/k"))).isEqualTo(ALLOW);
    assertThat(policy.evaluate("*", on(GET_OBJECT, "home/alice/k"))).isEqualTo(NONE);
    assertThat(policy.evaluate("", on(GET_OBJECT, "home//k"))).isEqualTo(NONE);
  }

  @ParameterizedTest
  @CsvSource({
    "StringEquals, s3:prefix, a*, a*, ALLOW",
    "StringEquals, s3:prefix, a*, ab, NONE",
    "StringLike, s3:prefix, a*, ab, ALLOW",
    "StringLike, s3:prefix, a*, , NONE",
    "StringLikeIfExists, s3:prefix, a*, , ALLOW",
    "StringNotLike, aws:referer, a*, , ALLOW",
    "StringNotLike, aws:referer, a*, ab, NONE",
    "Bool, aws:SecureTransport, false, false, ALLOW",
    "Bool, aws:SecureTransport, false, true, NONE",
    "Null, s3:VersionId, true, , ALLOW",
    "Null, s3:VersionId, true, 1, NONE",
    "NumericLessThanEquals, s3:max-keys, 10, 10, ALLOW",
    "NumericLessThanEquals, s3:max-keys, 10, 11, NONE",
    "IpAddress, aws:SourceIp, 192.0.2.0/25, 192.0.2.127, ALLOW",
    "IpAddress, aws:SourceIp, 192.0.2.0/25, 192.0.2.128, NONE",
    "IpAddress, aws:SourceIp, 0.0.0.0/0, 2001:db8::1, NONE",
    "NotIpAddress, aws:SourceIp, 2001:db8::/32, 2001:db8::1, NONE"
  })
  void evaluatesConditions(
      String operator,
      String key,
      String value,
      @Nullable String actual,
      BucketPolicy.Decision expected) {
    BucketPolicy policy =
        policy(
            PUBLIC_READ.replace(
                "}", ",'Condition':{'%s':{'%s':'%s'}}}".formatted(operator, key, value)));

    assertThat(policy.evaluate("", on(GET_OBJECT, "k").with(key, actual))).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "Allow | allow | Effect must be",
        "Principal | NotPrincipal | NotPrincipal is not supported",
        "'*' | {'Service':'x'} | Service is not supported",
        "'*' | 'arn:aws:iam::1:root' | The principal",
        "GetObject | GetObjekt | s3:GetObjekt is not supported",
        "'s3:GetObject' | [] | Action is missing",
        "b/* | other/* | must be arn:aws:s3:::b",
        "b/* | b/${aws:userid} | ${aws:userid} is not supported",
        "} | ,'Effect':'Deny'} | appears twice",
        "} | ,'Condition':{'DateLessThan':{'s3:prefix':'x'}}} | DateLessThan is not supported",
        "} | ,'Condition':{'StringEquals':{'s3:x-amz-acl':'x'}}} | s3:x-amz-acl is not supported",
        "} | ,'Condition':{'IpAddress':{'aws:SourceIp':'192.0.2.0/33'}}} | Expected an IP address",
        "} | ,} | not valid JSON"
      })
  void rejectsWhatItWouldNotEnforce(String text, String replacement, String message) {
    assertThatThrownBy(() -> policy(PUBLIC_READ.replace(text, replacement)))
        .isInstanceOf(MalformedPolicyException.class)
        .hasMessageContaining(message);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {"\"Id\":\"a\",} | 11", "// comment | 2", "\"Id\" 1} | 7", "} x | 4", "\"Id\": | 6"})
  void aSyntaxErrorNamesItsPosition(String secondLine, int column) {
    assertThatThrownBy(() -> BucketPolicy.parse("{\n" + secondLine, "b"))
        .hasMessage("The policy is not valid JSON near line 2, column " + column + ".");
  }

  private static BucketPolicy policy(String statements) {
    String json = "{'Version':'2012-10-17','Statement':[" + statements + "]}";
    return BucketPolicy.parse(json.replace('\'', '"'), "b");
  }

  private static AccessRequest on(S3Action action, String key) {
    return AccessRequest.of(action, "b", key);
  }
}
