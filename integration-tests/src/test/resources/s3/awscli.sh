aws s3 mb s3://awscli
aws s3 sync tree s3://awscli/tree
aws s3 cp s3://awscli/tree/large s3://awscli/copy # A multipart copy.
aws s3 cp --copy-props all s3://awscli/tree/large s3://awscli/with-annotations
aws s3 cp s3://awscli/tree/medium s3://awscli/small-copy
aws s3 mv s3://awscli/small-copy s3://awscli/moved
aws s3 sync s3://awscli/tree s3://awscli/synced
aws s3 sync s3://awscli fetched
diff -r tree fetched/tree
diff -r tree fetched/synced
cmp tree/large fetched/copy
cmp tree/large fetched/with-annotations
cmp tree/medium fetched/moved
test ! -e fetched/small-copy
aws s3 rb --force s3://awscli
