// Sets a key, waits until it is rolled out, and lists the groups.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"time"

	"konorkestra/client"
	"konorkestra/client/api"
)

func main() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	konor := must(client.New(must(client.Settings{}.Resolve())))

	body := api.PutConfigPathKeyJSONRequestBody{Value: json.RawMessage("2000")}
	accepted := must(konor.API.PutConfigPathKeyWithResponse(ctx, "/teams/payments", "rate-limit", nil, body))
	must(konor.WaitForJob(ctx, accepted.JSON202, client.WaitOptions{}))

	for group, err := range client.List[api.Group](ctx, konor, "/api/v1/groups", nil) {
		fmt.Println(must(group, err).Name, group.State)
	}
}

func must[Value any](value Value, err error) Value {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
