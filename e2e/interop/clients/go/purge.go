package main

import (
	"context"
	"fmt"
	"log"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Produces each value with franz-go, and prints its acknowledged offset. At "purge", the client forgets the topic and its sequences.
func produceAndPurge(bootstrap, topic string, values []string) {
	client, err := kgo.NewClient(kgo.SeedBrokers(bootstrap), kgo.DefaultProduceTopic(topic))
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()
	for _, value := range values {
		if value == "purge" {
			client.PurgeTopicsFromClient(topic)
			continue
		}
		acknowledged, err := client.ProduceSync(context.Background(), kgo.StringRecord(value)).First()
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(acknowledged.Offset, value)
	}
}
