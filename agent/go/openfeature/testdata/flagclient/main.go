// The flag client. Its protocol is described in agent/conformance/flags/flag-clients.test.kit.ts.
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
	"syscall"
	"time"

	"github.com/open-feature/flagd/core/pkg/evaluator"
	"github.com/open-feature/flagd/core/pkg/logger"
	"github.com/open-feature/flagd/core/pkg/model"
	"github.com/open-feature/flagd/core/pkg/store"
	"github.com/open-feature/go-sdk/openfeature"
	"go.opentelemetry.io/otel/trace/noop"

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
	provider := konorprovider.New(konor)
	if err := openfeature.SetProviderAndWait(provider); err != nil {
		log.Fatal(err)
	}
	client := openfeature.NewDefaultClient()
	fmt.Println("ready")
	lines := bufio.NewScanner(os.Stdin)
	lines.Buffer(nil, 1<<20)
	for lines.Scan() {
		words := strings.SplitN(lines.Text(), " ", 3)
		command, key := words[0], words[1]
		var contexts []map[string]any
		if err := json.Unmarshal([]byte(words[2]), &contexts); err != nil {
			log.Fatal(err)
		}
		switch command {
		case "time":
			printTime(contexts, func(attributes map[string]any) bool {
				return provider.BooleanEvaluation(ctx, key, false, attributes).Value
			})
		case "time-flagd":
			library := libraryOf(konor, key)
			printTime(contexts, func(attributes map[string]any) bool {
				value, _, _, _, _ := library.ResolveBooleanValue(ctx, "", key, attributes)
				return value
			})
		case "evaluate-flagd":
			library := libraryOf(konor, key)
			printVariants(contexts, func(attributes map[string]any) string {
				_, variant, _, _, err := library.ResolveBooleanValue(ctx, "", key, attributes)
				if err != nil {
					return err.Error()
				}
				return variant
			})
		default:
			printVariants(contexts, func(attributes map[string]any) string {
				user, _ := attributes["targetingKey"].(string)
				delete(attributes, "targetingKey")
				result, _ := client.BooleanValueDetails(ctx, key, false, openfeature.NewEvaluationContext(user, attributes))
				return cmp.Or(result.Variant, string(result.ErrorCode))
			})
		}
	}
}

// libraryOf returns flagd's own resolver, with one flag in its store.
func libraryOf(konor *konorkestra.Client, key string) evaluator.Resolver {
	entry, _ := konor.Snapshot().Get(key)
	definition, _ := entry.(*konorkestra.Map).Get("$flag")
	flag := model.Flag{Key: key}
	text, _ := json.Marshal(definition)
	if err := json.Unmarshal(text, &flag); err != nil {
		log.Fatal(err)
	}
	silent := logger.NewLogger(nil, false)
	flags, err := store.NewStore(silent, []string{"client"})
	if err != nil {
		log.Fatal(err)
	}
	flags.Update("client", []model.Flag{flag}, nil, false)
	return evaluator.NewResolver(flags, silent, noop.Tracer{})
}

func printVariants(contexts []map[string]any, variantOf func(map[string]any) string) {
	var variants []string
	for _, attributes := range contexts {
		variants = append(variants, variantOf(attributes))
	}
	fmt.Println(strings.Join(variants, " "))
}

func printTime(contexts []map[string]any, isOn func(map[string]any) bool) {
	var count, matches, spentUs float64
	for startUs := cpuTimeUs(); spentUs < 40_000; spentUs = cpuTimeUs() - startUs {
		for _, attributes := range contexts {
			if count++; isOn(attributes) {
				matches++
			}
		}
	}
	fmt.Println(spentUs/count, matches/count)
}

func cpuTimeUs() float64 {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		log.Fatal(err)
	}
	return float64(usage.Utime.Nano()+usage.Stime.Nano()) / 1e3
}
