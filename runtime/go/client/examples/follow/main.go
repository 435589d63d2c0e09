// Prints the events of a cluster until it is interrupted: follow [ID]. The cluster is the one that `konor` would ask.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"os/signal"

	"konorkestra/client"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	config, err := client.Settings{}.Resolve()
	if err != nil {
		log.Fatal(err)
	}
	konor, err := client.New(config)
	if err != nil {
		log.Fatal(err)
	}
	options := client.EventOptions{OnBreak: func(err error) { log.Print(err) }}
	if len(os.Args) > 1 {
		options.After = os.Args[1]
	}
	for notice, err := range konor.Events(ctx, options) {
		switch {
		case ctx.Err() != nil:
		case err != nil:
			log.Fatal(err)
		case notice.Reset != nil:
			fmt.Println(notice.ID, "reset: some events were missed")
		default:
			fmt.Println(notice.ID, notice.Event.Type, notice.Event.Address)
		}
	}
}
