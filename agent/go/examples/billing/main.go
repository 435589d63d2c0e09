package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"os/signal"
	"syscall"
	"time"

	konorkestra "konorkestra/sdk"
)

type Limits struct {
	RateLimit int // the key rate-limit
	Timeout   time.Duration
}

func (l Limits) Validate() error {
	if l.RateLimit > 10_000 {
		return errors.New("the database allows 10,000 requests per second")
	}
	return nil
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context) error {
	konor, err := konorkestra.Connect(ctx, "payments-prod", "billing")
	if err != nil {
		return err
	}
	defer konor.Close()

	limits, err := konorkestra.Bind(konor, Limits{RateLimit: 100, Timeout: 2 * time.Second})
	if err != nil {
		return err
	}
	konor.OnChange(func(ctx context.Context, change konorkestra.Change) error {
		if change.Next.Int("rate-limit", 100) == 666 {
			return errors.New("cannot open the connection pool")
		}
		fmt.Println("now with", *limits.Load())
		return nil
	})
	fmt.Println("starting with", *limits.Load())

	<-ctx.Done() // a real service handles requests here
	return nil
}
