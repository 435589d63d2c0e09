// For each input line with a flag's key and a JSON list of contexts, this program prints a line with the variants.
package main

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"github.com/open-feature/go-sdk/openfeature"

	konorprovider "konorkestra/openfeature"
	konorkestra "konorkestra/sdk"
)

func main() {
	ctx := context.Background()
	konor, err := konorkestra.Connect(ctx, os.Args[1], os.Args[2], konorkestra.WithConnectTimeout(time.Minute))
	if err != nil {
		log.Fatal(err)
	}
	defer konor.Close()
	if err := openfeature.SetProviderAndWait(konorprovider.New(konor)); err != nil {
		log.Fatal(err)
	}
	client := openfeature.NewDefaultClient()
	fmt.Println("ready")
	lines := bufio.NewScanner(os.Stdin)
	lines.Buffer(nil, 1<<20)
	for lines.Scan() {
		key, text, _ := strings.Cut(lines.Text(), " ")
		var contexts []map[string]any
		if err := json.Unmarshal([]byte(text), &contexts); err != nil {
			log.Fatal(err)
		}
		var variants []string
		for _, attributes := range contexts {
			user, _ := attributes["targetingKey"].(string)
			delete(attributes, "targetingKey")
			result, _ := client.BooleanValueDetails(ctx, key, false, openfeature.NewEvaluationContext(user, attributes))
			variants = append(variants, cmp.Or(result.Variant, string(result.ErrorCode)))
		}
		fmt.Println(strings.Join(variants, " "))
	}
}
