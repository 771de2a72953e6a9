// The AWS SDK for JavaScript with its default settings. The environment has the endpoint and the key.
const assert = require("node:assert/strict");
const { createReadStream, readFileSync } = require("node:fs");
const { S3, GetObjectCommand, PutObjectCommand } = require("@aws-sdk/client-s3");
const { Upload } = require("@aws-sdk/lib-storage");
const { getSignedUrl } = require("@aws-sdk/s3-request-presigner");

const s3 = new S3({ region: process.env.AWS_DEFAULT_REGION });
const Bucket = "javascript";
const read = async (Key) => Buffer.from(await (await s3.getObject({ Bucket, Key })).Body.transformToByteArray());

async function main() {
  await s3.createBucket({ Bucket });
  await s3.putObject({ Bucket, Key: "stream", Body: createReadStream("tree/medium") });
  await new Upload({ client: s3, params: { Bucket, Key: "parts", Body: createReadStream("tree/large") } }).done();
  await s3.copyObject({ Bucket, Key: "copy", CopySource: `${Bucket}/stream` });
  assert.ok((await read("copy")).equals(readFileSync("tree/medium")));
  assert.ok((await read("parts")).equals(readFileSync("tree/large")));

  const object = { Bucket, Key: "a b+ü" };
  assert.ok((await fetch(await getSignedUrl(s3, new PutObjectCommand(object)), { method: "PUT", body: "text" })).ok);
  assert.equal(await (await fetch(await getSignedUrl(s3, new GetObjectCommand(object)))).text(), "text");

  const Objects = (await s3.listObjectsV2({ Bucket })).Contents.map(({ Key }) => ({ Key }));
  assert.equal(Objects.length, 4);
  await s3.deleteObjects({ Bucket, Delete: { Objects } });
  await s3.deleteBucket({ Bucket });
}

main();
