// The Terraform provider for Konorkestra. docs/guides/develop/terraform-provider.md says how it is used.
package main

import (
	"context"
	"log"

	"github.com/hashicorp/terraform-plugin-framework/provider"
	"github.com/hashicorp/terraform-plugin-framework/providerserver"
)

// address names the provider in configurations. It is in no registry.
const address = "terraform.local/konorkestra/konorkestra"

func main() {
	create := func() provider.Provider { return konorProvider{} }
	if err := providerserver.Serve(context.Background(), create, providerserver.ServeOpts{Address: address}); err != nil {
		log.Fatal(err)
	}
}
