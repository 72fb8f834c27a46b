// Starts a broker with Testcontainers, prints its address, and removes it when the standard input ends: start IMAGE
package main

import (
	"context"
	"fmt"
	"io"
	"os"

	"github.com/testcontainers/testcontainers-go"
	"github.com/testcontainers/testcontainers-go/modules/kafka"
)

func main() {
	ctx := context.Background()
	container, err := kafka.Run(ctx, os.Args[1])
	defer testcontainers.TerminateContainer(container)
	if err != nil {
		panic(err)
	}
	brokers, err := container.Brokers(ctx)
	if err != nil {
		panic(err)
	}
	fmt.Println(brokers[0])
	io.Copy(io.Discard, os.Stdin)
}
