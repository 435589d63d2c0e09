// Package api has a type for each schema of docs/reference/openapi.json, and a method for each route.
// Use the methods through [konorkestra/client.Client.API], which adds the key, retries and typed errors.
package api

//go:generate go run github.com/oapi-codegen/oapi-codegen/v2/cmd/oapi-codegen@v2.9.0 -config generator.yaml ../../../../docs/reference/openapi.json
//go:generate go run amend.go ../../../../docs/reference/openapi.json
