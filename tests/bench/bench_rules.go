// Reads the output of bench_rules, and prints it beside the CPU time that cel-go needs to decode the
// same value and evaluate the same rules. Like a broker, it has no generated code for the schema.
// It neither validates the value nor limits the cost. cel-go has no decimals, so it runs only the
// plain rules.
package main

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"os"
	"runtime"
	"strings"
	"syscall"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/types"
	"github.com/hamba/avro/v2"
	"github.com/vmihailenco/msgpack/v5"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"
)

type benchmark struct {
	Name, Format, Key string
	Without, Added    float64
	Rules             []string
	Value, Schema     []byte
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func decoder(b benchmark) (func() any, []cel.EnvOption) {
	unmarshal := json.Unmarshal
	switch b.Format {
	case "msgpack":
		unmarshal = msgpack.Unmarshal
	case "avro":
		schema := avro.MustParse(string(b.Schema))
		unmarshal = func(data []byte, v any) error { return avro.Unmarshal(schema, data, v) }
	case "protobuf":
		descriptor := &descriptorpb.FileDescriptorProto{}
		must(0, proto.Unmarshal(must(base64.StdEncoding.DecodeString(string(b.Schema))), descriptor))
		descriptor.Name = proto.String("order.proto")
		file := must(protodesc.NewFile(descriptor, protoregistry.GlobalFiles))
		order := file.Messages().Get(0)
		return func() any {
			m := dynamicpb.NewMessage(order)
			return must(m, proto.Unmarshal(b.Value, m))
		}, []cel.EnvOption{cel.TypeDescs(file), cel.Variable("value", cel.ObjectType(string(order.FullName())))}
	}
	return func() any {
		var v map[string]any
		must(0, unmarshal(b.Value, &v))
		return v
	}, []cel.EnvOption{cel.Variable("value", cel.DynType)}
}

func cpuMicroseconds() float64 {
	var usage syscall.Rusage
	must(0, syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return float64(usage.Utime.Nano()+usage.Stime.Nano()) / 1000
}

// The fastest of ten rounds, each long enough to include garbage collection.
func measure(b benchmark) float64 {
	const runs = 5000
	decode, options := decoder(b)
	env := must(cel.NewEnv(append(options, cel.Variable("key", cel.StringType))...))
	ast, issues := env.Compile(strings.Join(b.Rules, " && "))
	program := must(env.Program(must(ast, issues.Err()), cel.EvalOptions(cel.OptOptimize)))
	variables := map[string]any{"key": b.Key}
	best := 1e9
	for range 10 {
		start := cpuMicroseconds()
		for range runs {
			variables["value"] = decode()
			if result, _, err := program.Eval(variables); must(result, err) != types.True {
				panic("the value is rejected")
			}
		}
		best = min(best, (cpuMicroseconds()-start)/runs)
	}
	return best
}

func main() {
	runtime.GOMAXPROCS(1)
	fmt.Printf("%-20s %6s %9s %9s %7s %6s\n", "µs of CPU", "bytes", "no rules", "rules add", "cel-go", "ratio")
	for input := json.NewDecoder(os.Stdin); input.More(); {
		var b benchmark
		must(0, input.Decode(&b))
		fmt.Printf("%-20s %6d %9.2f %9.2f", b.Name, len(b.Value), b.Without, b.Added)
		if strings.HasSuffix(b.Name, "plain") {
			other := measure(b)
			fmt.Printf(" %7.1f %6.1f", other, other/(b.Without+b.Added))
		}
		fmt.Println()
	}
}
