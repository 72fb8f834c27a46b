// Package lines prints the events of group members in the format of test/compatibility/clients/README.md.
package lines

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

var mutex sync.Mutex

// Tell prints an event with its type, the current time and its details.
func Tell(what string, words ...any) {
	mutex.Lock()
	defer mutex.Unlock()
	fmt.Println(append([]any{what, time.Now().UnixMilli()}, words...)...)
}

// Numbers formats partitions as a list, or as a placeholder if there are none.
func Numbers(partitions []int32) string {
	if len(partitions) == 0 {
		return "-"
	}
	texts := []string{}
	for _, partition := range slices.Sorted(slices.Values(partitions)) {
		texts = append(texts, strconv.Itoa(int(partition)))
	}
	return strings.Join(texts, ",")
}
