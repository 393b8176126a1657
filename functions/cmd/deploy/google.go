package main

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	api "cloud.google.com/go/functions/apiv2"
	"cloud.google.com/go/functions/apiv2/functionspb"
	"cloud.google.com/go/longrunning/autogen/longrunningpb"
	"github.com/googleapis/gax-go/v2"
	"github.com/googleapis/gax-go/v2/apierror"
	"google.golang.org/api/googleapi"
	"google.golang.org/api/run/v2"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/fieldmaskpb"
)

// pollInterval is the time between two polls of a running operation.
const pollInterval = 2 * time.Second

// functionLocation identifies a function.
type functionLocation struct{ project, region, name string }

func (p functionLocation) parent() string   { return "projects/" + p.project + "/locations/" + p.region }
func (p functionLocation) function() string { return p.parent() + "/functions/" + p.name }

// cloudClient calls the APIs of Google Cloud for one function.
type cloudClient struct {
	cloud
	functionLocation
	client *api.FunctionClient // open until the program ends; nil in a dry run
	log    io.Writer           // for progress
}

// find returns the function, or nil if it is not deployed.
func (g *cloudClient) find(ctx context.Context) (*functionspb.Function, error) {
	f, err := g.client.GetFunction(ctx, &functionspb.GetFunctionRequest{Name: g.function()})
	if status.Code(err) == codes.NotFound {
		return nil, nil
	}
	return f, g.explain("look for the function", err)
}

// missing returns the error for a function that is not deployed.
func (g *cloudClient) missing() error {
	return fmt.Errorf("project %s has no function %s in %s: check --project, --region and --name", g.project, g.name, g.region)
}

// upload uploads the archive of the source.
func (g *cloudClient) upload(ctx context.Context, archive []byte) (*functionspb.Source, error) {
	to, err := g.client.GenerateUploadUrl(ctx, &functionspb.GenerateUploadUrlRequest{Parent: g.parent(), Environment: functionspb.Environment_GEN_2})
	if err != nil {
		return nil, g.explain("prepare the upload", err)
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodPut, to.GetUploadUrl(), bytes.NewReader(archive))
	if err != nil {
		return nil, errors.New("upload the source: Google returned an invalid URL")
	}
	r.Header.Set("Content-Type", "application/zip")
	reply, err := http.DefaultClient.Do(r)
	if failed := (*url.Error)(nil); errors.As(err, &failed) {
		err = failed.Err // omit the URL, because its signature allows uploads
	}
	if err != nil {
		return nil, fmt.Errorf("upload the source: %w", err)
	}
	defer func() { _ = reply.Body.Close() }() // an error does not matter after reading
	if reply.StatusCode != http.StatusOK {
		text, _ := io.ReadAll(io.LimitReader(reply.Body, 2<<10))
		return nil, fmt.Errorf("upload the source: %s: %s", reply.Status, text)
	}
	return &functionspb.Source{Source: &functionspb.Source_StorageSource{StorageSource: to.GetStorageSource()}}, nil
}

// apply creates or updates the function, and waits until it serves.
func (g *cloudClient) apply(ctx context.Context, f *functionspb.Function, create bool) (*functionspb.Function, error) {
	var op interface{ Name() string }
	var err error
	if create {
		op, err = g.client.CreateFunction(ctx, &functionspb.CreateFunctionRequest{Parent: g.parent(), FunctionId: g.name, Function: f})
	} else {
		changed := &fieldmaskpb.FieldMask{Paths: []string{"build_config", "service_config"}}
		op, err = g.client.UpdateFunction(ctx, &functionspb.UpdateFunctionRequest{Function: f, UpdateMask: changed})
	}
	if err != nil {
		return nil, g.explain("deploy the function", err)
	}
	if err := g.wait(ctx, op.Name()); err != nil {
		return nil, err
	}
	return g.find(ctx)
}

// remove deletes the function, and waits until it is gone.
func (g *cloudClient) remove(ctx context.Context) error {
	op, err := g.client.DeleteFunction(ctx, &functionspb.DeleteFunctionRequest{Name: g.function()})
	if status.Code(err) == codes.NotFound {
		return g.missing()
	}
	if err != nil {
		return g.explain("delete the function", err)
	}
	return g.wait(ctx, op.Name())
}

// wait polls an operation until it ends, and prints its progress.
func (g *cloudClient) wait(ctx context.Context, name string) error {
	printed := map[string]bool{}
	for {
		// Unlike g.client.GetOperation, this call is repeated while the API is unavailable.
		op, err := g.client.LROClient.GetOperation(ctx, &longrunningpb.GetOperationRequest{Name: name})
		var metadata functionspb.OperationMetadata
		_ = op.GetMetadata().UnmarshalTo(&metadata) // there is none after an error
		for _, line := range progress(&metadata) {
			if !printed[line] {
				_, _ = fmt.Fprintln(g.log, line)
				printed[line] = true
			}
		}
		if op.GetDone() {
			return g.explain(name+" failed", status.ErrorProto(op.GetError()))
		}
		if err == nil {
			err = gax.Sleep(ctx, pollInterval)
		}
		if err != nil {
			return fmt.Errorf("%s goes on in Google Cloud, but this program stopped waiting: %w; the command status shows the result",
				name, cmp.Or(context.Cause(ctx), err))
		}
	}
}

// progress describes the stages that have begun, with their logs and messages.
func progress(m *functionspb.OperationMetadata) []string {
	var lines []string
	for _, s := range m.GetStages() {
		name, state := strings.ToLower(s.GetName().String()), strings.ToLower(s.GetState().String())
		if s.GetState() != functionspb.Stage_NOT_STARTED {
			lines = append(lines, strings.TrimSpace(name+": "+strings.ReplaceAll(state, "_", " ")+" "+s.GetResourceUri()))
		}
		for _, message := range s.GetStateMessages() {
			lines = append(lines, name+": "+message.GetMessage())
		}
	}
	return lines
}

// allowEverybody lets everybody call the function. The access policy belongs to the function's
// Cloud Run service.
func (g *cloudClient) allowEverybody(ctx context.Context, f *functionspb.Function) error {
	client, err := run.NewService(ctx, g.run...)
	if err != nil {
		return err
	}
	services, service := client.Projects.Locations.Services, f.GetServiceConfig().GetService()
	policy, err := services.GetIamPolicy(service).OptionsRequestedPolicyVersion(3).Context(ctx).Do()
	if err == nil && !slices.ContainsFunc(policy.Bindings, isEverybody) {
		policy.Bindings = append(policy.Bindings, everybody)
		_, err = services.SetIamPolicy(service, &run.GoogleIamV1SetIamPolicyRequest{Policy: policy}).Context(ctx).Do()
	}
	if failed := (*googleapi.Error)(nil); errors.As(err, &failed) {
		return fmt.Errorf("the function is deployed, but callers need a Google account: %w; "+
			"your account needs roles/run.admin in project %s, and the organization must allow public services (iam.allowedPolicyMemberDomains)", err, g.project)
	}
	return err
}

// everybody allows all callers. The function may still require a token.
var everybody = &run.GoogleIamV1Binding{Role: "roles/run.invoker", Members: []string{"allUsers"}}

func isEverybody(b *run.GoogleIamV1Binding) bool {
	return b.Role == everybody.Role && b.Condition == nil && slices.Contains(b.Members, "allUsers")
}

// login explains how to get credentials.
const login = "log in with gcloud auth application-default login, or set GOOGLE_APPLICATION_CREDENTIALS to the file of a key"

// explain adds to an error what failed and what to do about it.
func (g *cloudClient) explain(doing string, err error) error {
	hint := ""
	switch status.Code(err) {
	case codes.OK:
		return nil
	case codes.Unauthenticated:
		hint = "; " + login
	case codes.PermissionDenied:
		hint = "; your account needs roles/cloudfunctions.developer and roles/iam.serviceAccountUser in project " + g.project
		if e, ok := apierror.FromError(err); ok && e.Reason() == "SERVICE_DISABLED" {
			hint = fmt.Sprintf("; enable the API with gcloud services enable %s --project %s", e.Metadata()["service"], g.project)
		}
	case codes.NotFound:
		hint = "; check --project and --region"
	case codes.Aborted, codes.FailedPrecondition:
		hint = "; another operation may still run, which the command status shows"
	}
	return fmt.Errorf("%s: %w%s", doing, err, hint)
}
