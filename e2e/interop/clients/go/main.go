// Reads with one of three Go clients: `readers LIBRARY BOOTSTRAP`. It answers the `read` request of e2e/interop/client.ts.
// `readers purge BOOTSTRAP TOPIC VALUE...` produces instead.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"log"
	"os"
	"regexp"
	"time"

	"github.com/IBM/sarama"
	"github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kgo"
)

const fetchWait = 50 * time.Millisecond

type request struct {
	ID        int
	Topic     string
	Partition int32
	Offset    int64
	Count     int
	Isolation string
	TimeoutMs int
	LingerMs  int
}

// Byte slices become base64, or null if they are nil.
type record struct {
	Offset    int64    `json:"offset"`
	Timestamp int64    `json:"timestamp"`
	Key       []byte   `json:"key"`
	Value     []byte   `json:"value"`
	Headers   [][2]any `json:"headers"`
}

// A reader passes on each record until the context ends or the client fails.
type reader func(ctx context.Context, bootstrap string, r request, deliver func(record)) error

var readers = map[string]reader{"kafka-go": readKafkaGo, "sarama": readSarama, "franz-go": readFranzGo}

func main() {
	if os.Args[1] == "purge" {
		produceAndPurge(os.Args[2], os.Args[3], os.Args[4:])
		return
	}
	library, bootstrap := readers[os.Args[1]], os.Args[2]
	in, out := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	for {
		var r request
		if err := in.Decode(&r); err == io.EOF {
			return
		} else if err != nil {
			log.Fatal(err)
		}
		answer := map[string]any{"id": r.ID}
		if records, err := read(library, bootstrap, r); err != nil {
			answer["error"] = map[string]string{"kafka": "UNKNOWN", "message": err.Error()}
		} else {
			answer["ok"] = map[string]any{"records": records}
		}
		if err := out.Encode(answer); err != nil {
			log.Fatal(err)
		}
	}
}

func read(library reader, bootstrap string, r request) ([]record, error) {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	end := time.AfterFunc(time.Duration(r.TimeoutMs)*time.Millisecond, cancel)
	records := []record{}
	lingerIfComplete := func() {
		if len(records) == r.Count {
			end.Reset(time.Duration(r.LingerMs) * time.Millisecond)
		}
	}
	lingerIfComplete()
	err := library(ctx, bootstrap, r, func(next record) {
		records = append(records, next)
		lingerIfComplete()
	})
	if errors.Is(err, context.Canceled) {
		err = nil
	}
	return records, err
}

// The key of a transaction marker.
var marker = regexp.MustCompile(`^\x00\x00\x00[\x00\x01]$`)

// kafka-go knows nothing of transactions: it delivers aborted records at any isolation level, and markers too.
func readKafkaGo(ctx context.Context, bootstrap string, r request, deliver func(record)) error {
	config := kafka.ReaderConfig{
		Brokers: []string{bootstrap}, Topic: r.Topic, Partition: int(r.Partition),
		// It takes most of MaxWait as the time limit of the response, too.
		MaxWait: 6 * fetchWait, OffsetOutOfRangeError: true,
	}
	client := kafka.NewReader(config)
	defer client.Close()
	if err := client.SetOffset(r.Offset); err != nil {
		return err
	}
	for {
		m, err := client.ReadMessage(ctx)
		if err != nil {
			return err
		}
		if marker.Match(m.Key) {
			continue
		}
		headers := [][2]any{}
		for _, h := range m.Headers {
			headers = append(headers, [2]any{h.Key, h.Value})
		}
		deliver(record{m.Offset, m.Time.UnixMilli(), m.Key, m.Value, headers})
	}
}

func readSarama(ctx context.Context, bootstrap string, r request, deliver func(record)) error {
	config := sarama.NewConfig()
	config.Version = sarama.MaxVersion
	config.Consumer.MaxWaitTime = fetchWait
	config.Consumer.Return.Errors = true
	if r.Isolation == "read_committed" {
		config.Consumer.IsolationLevel = sarama.ReadCommitted
	}
	client, err := sarama.NewConsumer([]string{bootstrap}, config)
	if err != nil {
		return err
	}
	defer client.Close()
	partition, err := client.ConsumePartition(r.Topic, r.Partition, r.Offset)
	if err != nil {
		return err
	}
	defer partition.Close()
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case err := <-partition.Errors():
			return err
		case m := <-partition.Messages():
			headers := [][2]any{}
			for _, h := range m.Headers {
				headers = append(headers, [2]any{string(h.Key), h.Value})
			}
			deliver(record{m.Offset, m.Timestamp.UnixMilli(), m.Key, m.Value, headers})
		}
	}
}

func readFranzGo(ctx context.Context, bootstrap string, r request, deliver func(record)) error {
	isolation := kgo.ReadUncommitted()
	if r.Isolation == "read_committed" {
		isolation = kgo.ReadCommitted()
	}
	client, err := kgo.NewClient(
		kgo.SeedBrokers(bootstrap), kgo.FetchMaxWait(fetchWait), kgo.FetchIsolationLevel(isolation),
		kgo.ConsumeResetOffset(kgo.NoResetOffset()),
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{r.Topic: {r.Partition: kgo.NewOffset().At(r.Offset)}}),
	)
	if err != nil {
		return err
	}
	defer client.Close()
	for {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return err
		}
		for _, m := range fetches.Records() {
			headers := [][2]any{}
			for _, h := range m.Headers {
				headers = append(headers, [2]any{h.Key, h.Value})
			}
			deliver(record{m.Offset, m.Timestamp.UnixMilli(), m.Key, m.Value, headers})
		}
	}
}
