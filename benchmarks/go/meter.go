package main

import (
	"encoding/json"
	"fmt"
	"math"
	"os"
	"sync/atomic"
	"time"
)

// Each bucket of the histogram is 1 % wider than the one before; the last one is beyond an hour.
const (
	bucketsPerE = 100
	buckets     = 2300
)

// A meter counts completed work, by latency, between begin and end.
type meter struct {
	recording atomic.Bool
	completed atomic.Int64
	histogram [buckets]atomic.Int64
}

func (m *meter) record(count int, latency time.Duration) {
	if !m.recording.Load() {
		return
	}
	bucket := math.Log(max(1, float64(latency.Microseconds()))) * bucketsPerE
	m.histogram[min(int(bucket), buckets-1)].Add(int64(count))
	m.completed.Add(int64(count))
}

func (m *meter) time(do func()) {
	began := time.Now()
	do()
	m.record(1, time.Since(began))
}

func (m *meter) begin() {
	fmt.Println("measuring")
	m.recording.Store(true)
}

func (m *meter) end() {
	m.recording.Store(false)
	check(json.NewEncoder(os.Stdout).Encode(map[string]any{
		"count": m.completed.Load(), "p50Us": m.quantile(0.5), "p99Us": m.quantile(0.99),
		"p999Us": m.quantile(0.999), "maxUs": m.quantile(1),
	}))
}

// observe measures a load that is already running.
func (m *meter) observe(j job) {
	sleep(j.WarmupSec)
	m.begin()
	sleep(j.Seconds)
	// On a busy machine, a short measurement may need up to 20 s more to see anything.
	for waits := 0; m.completed.Load() == 0 && waits < 200; waits++ {
		sleep(0.1)
	}
	m.end()
}

// quantile is in microseconds.
func (m *meter) quantile(q float64) float64 {
	left := int64(math.Ceil(q * float64(m.completed.Load())))
	for bucket := range m.histogram {
		if left -= m.histogram[bucket].Load(); left <= 0 {
			return math.Exp((float64(bucket) + 0.5) / bucketsPerE)
		}
	}
	return 0
}

func sleep(seconds float64) { time.Sleep(time.Duration(seconds * float64(time.Second))) }
