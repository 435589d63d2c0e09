package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"time"

	"github.com/hashicorp/terraform-plugin-framework/datasource"
	"github.com/hashicorp/terraform-plugin-framework/provider"
	"github.com/hashicorp/terraform-plugin-framework/provider/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource"

	"konorkestra/client"
)

const (
	defaultTimeout = "30m"
	// patience is longer than a central takes to restart.
	patience = 5 * time.Minute
)

var kinds = []kind{configSetKind, groupKind, policyKind, deploymentKind}

type konorProvider struct{}

// cluster is what all resources of one provider block share.
type cluster struct {
	*client.Client
	// timeout bounds one create, read, update or delete.
	timeout time.Duration
}

func (konorProvider) Metadata(_ context.Context, _ provider.MetadataRequest, response *provider.MetadataResponse) {
	response.TypeName = "konorkestra"
	response.Version = version
}

func (konorProvider) Schema(_ context.Context, _ provider.SchemaRequest, response *provider.SchemaResponse) {
	optional := func(about string) schema.Attribute {
		return schema.StringAttribute{Optional: true, Description: about}
	}
	response.Schema.Attributes = map[string]schema.Attribute{
		"url":          optional("URL of central, or several separated by commas. Defaults to KONOR_URL."),
		"api_key":      schema.StringAttribute{Optional: true, Sensitive: true, Description: "The API key. Defaults to KONOR_API_KEY."},
		"api_key_file": optional("A file that contains the API key. Defaults to KONOR_API_KEY_FILE."),
		"ca_file":      optional("Certificates to trust in addition to the system's. Defaults to NODE_EXTRA_CA_CERTS."),
		"context":      optional("A context saved by `konor context set`. Defaults to KONOR_CONTEXT."),
		"timeout":      optional("How long to wait for each change. Defaults to KONOR_TIMEOUT, or " + defaultTimeout + "."),
	}
}

func (konorProvider) Configure(_ context.Context, request provider.ConfigureRequest, response *provider.ConfigureResponse) {
	if !request.Config.Raw.IsFullyKnown() {
		// To fall back on the variables would plan against another cluster than the one that is meant.
		response.Diagnostics.AddError("The provider configuration is not known yet",
			"It depends on a resource that does not exist yet. Apply that resource first with -target.")
		return
	}
	connected, err := connect(recordOf(request.Config.Raw))
	if err != nil {
		response.Diagnostics.AddError("Invalid provider configuration", err.Error())
		return
	}
	response.ResourceData = connected
}

func connect(given record) (*cluster, error) {
	wanted := cmp.Or(given.text("timeout"), os.Getenv("KONOR_TIMEOUT"), defaultTimeout)
	timeout, err := time.ParseDuration(wanted)
	if err != nil || timeout <= 0 {
		return nil, fmt.Errorf("timeout %q: expected a duration such as 90s, 45m or 2h", wanted)
	}
	config, err := client.Settings{
		URL:        given.text("url"),
		APIKey:     given.text("api_key"),
		APIKeyFile: given.text("api_key_file"),
		CAFile:     given.text("ca_file"),
		Context:    given.text("context"),
	}.Resolve()
	if err != nil {
		return nil, err
	}
	config.RetryBudget = patience
	connected, err := client.New(config)
	return &cluster{connected, timeout}, err
}

func (konorProvider) Resources(context.Context) []func() resource.Resource {
	var all []func() resource.Resource
	for _, one := range kinds {
		all = append(all, func() resource.Resource { return &managed{kind: one} })
	}
	return all
}

func (konorProvider) DataSources(context.Context) []func() datasource.DataSource { return nil }
