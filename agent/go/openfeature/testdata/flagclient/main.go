// For each input line with a flag's key and targeting keys, this program prints a line with the variants.
package main

import (
	"bufio"
	"cmp"
	"context"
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
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		words := strings.Fields(lines.Text())
		var variants []string
		for _, user := range words[1:] {
			result, _ := client.BooleanValueDetails(ctx, words[0], false, openfeature.NewEvaluationContext(user, nil))
			variants = append(variants, cmp.Or(result.Variant, string(result.ErrorCode)))
		}
		fmt.Println(strings.Join(variants, " "))
	}
}
