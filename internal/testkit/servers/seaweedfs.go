package servers

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"strings"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/kith-nearby/kith/internal/testkit/port"
)

// The bucket that SeaweedFS creates, and its credentials.
const (
	Bucket    = "history"
	AccessKey = "kith"
	SecretKey = "kithsecret"
)

// S3Variables returns the AWS variables for an endpoint that SeaweedFS has returned.
func S3Variables(endpoint string) []string {
	return []string{
		"AWS_ENDPOINT_URL_S3=" + endpoint, "AWS_REGION=us-east-1",
		"AWS_ACCESS_KEY_ID=" + AccessKey, "AWS_SECRET_ACCESS_KEY=" + SecretKey, "AWS_SESSION_TOKEN=",
	}
}

// S3Client returns a client for that endpoint.
func S3Client(endpoint string) (*minio.Client, error) {
	return minio.New(strings.TrimPrefix(endpoint, "http://"), &minio.Options{
		Creds: credentials.NewStaticV4(AccessKey, SecretKey, ""), Region: "us-east-1", MaxRetries: 1,
		Transport: &http.Transport{DisableKeepAlives: true},
	})
}

// SeaweedFS starts an object store in dir, which it creates, and returns its S3 endpoint.
func SeaweedFS(ctx context.Context, dir string, o Options) (*Process, string, error) {
	if err := os.Mkdir(dir, 0o700); err != nil {
		return nil, "", err
	}
	args := []string{
		"server", "-dir=.", "-ip=" + o.host(), "-ip.bind=" + o.host(), "-master.telemetry=false", "-master.peers=none",
		"-master.volumeSizeLimitMB=1024", "-volume.max=100", "-volume.minFreeSpace=0", "-volume.preStopSeconds=0",
		"-filer", "-filer.localSocket=filer.sock", "-s3", "-s3.localSocket=s3.sock", "-s3.port.iceberg=0", "-s3.iam=false",
	}
	var address string
	var sockets []string
	for _, role := range [...]string{"master", "volume", "filer", "s3"} {
		grpc, err := o.address()
		if err == nil {
			address, err = o.address()
		}
		if err != nil {
			return nil, "", err
		}
		args = append(args, fmt.Sprintf("-%s.port=%s", role, port.Of(address)), fmt.Sprintf("-%s.port.grpc=%s", role, port.Of(grpc)))
		sockets = append(sockets, fmt.Sprintf("/tmp/seaweedfs-%s-grpc-%s.sock", role, port.Of(grpc)))
	}
	endpoint := "http://" + address
	client, err := S3Client(endpoint)
	if err != nil {
		return nil, "", err
	}
	cmd := exec.Command(Find("weed"), args...)
	cmd.Env = append(os.Environ(), S3Variables(endpoint)...)
	p, err := Launch(cmd, dir)
	if err != nil {
		return nil, "", err
	}
	p.patience, p.litter = 0, sockets // an orderly stop takes seconds, and the data is temporary
	return p, endpoint, p.Ready(ctx, func() bool {
		_ = client.MakeBucket(ctx, Bucket, minio.MakeBucketOptions{}) // it may exist
		_, err := client.PutObject(ctx, Bucket, "_ready", strings.NewReader(strings.Repeat("x", 1024)), 1024, minio.PutObjectOptions{})
		return err == nil && client.RemoveObject(ctx, Bucket, "_ready", minio.RemoveObjectOptions{}) == nil
	})
}
