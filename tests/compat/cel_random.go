// Compares cel_values with cel-go on random expressions, and with math/big on random decimals.
// The grammar avoids the differences that docs/reference/conformance.md lists.
package main

import (
	"bufio"
	"encoding/json"
	"flag"
	"fmt"
	"math"
	"math/big"
	"math/rand"
	"os"
	"os/exec"
	"regexp"
	"sort"
	"strings"
	"time"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"
	"cel.dev/cel-go/ext"
)

// Alternatives end at a semicolon. $X is an expression of the kind X, and @X is a literal. Within an
// alternative, A is any one kind, O an ordered one and N a number, and * is a new choice each time.
var literals = map[byte]string{
	'B': `true; false`,
	'I': `0; 1; 2; 3; -1; -7; 10; 0x7f; 1000000; 3037000500; 9007199254740993; 9223372036854775807; -9223372036854775808`,
	'U': `0u; 1u; 2u; 10u; 4294967296u; 9223372036854775808u; 18446744073709551615u`,
	'F': `0.0; -0.0; 1.0; 2.0; -1.5; .1; 2.5; 1e-5; 123456.789; 1e6; 1234567.0; 1e21; 1e23; 5e-324; 1.7e308;
		9007199254740992.0; 9223372036854775808.0; double("-inf")`,
	'S': `""; "a"; "b"; "ab"; "banana"; "an"; "A,b,,Z"; ","; "é"; "aé😀é"; "\u00a0 x\t\u2003"; "ab\n"; r"\d"; '"\a\x00';
		"12"; "-3"; "+4"; "1.5e3"; ".5"; "1e999"; "1e-999"; "true"; "T"; "1h2.5s"; "2024-02-29T23:00:00Z"; "2023-02-29T00:00:00Z"`,
	'Y': `b""; b"a"; b"ab"; b"\xc3"; b"\251"; b"é"; b"\x00\xff"`,
	'T': `timestamp(0); timestamp("0001-01-01T00:00:00Z"); timestamp("9999-12-31T23:59:59.999999999Z");
		timestamp("1969-12-31T23:59:59.5Z"); timestamp("2024-12-31T22:30:00.012Z"); timestamp("2000-02-29T01:02:03Z")`,
	'D': `duration("0"); duration("1ns"); duration("-1.5s"); duration("1h30m"); duration("-25h1µs"); duration(".5ms");
		duration("2562047h"); duration("-1000000h")`,
	'L': `[@I]; [1, 2, 3]; [@I, @I, @I]; [0].filter(e, false)`,
	'W': `[@S]; [@S, @S, @S]`,
	'M': `{"a": @I}; {"a": 1, "b": 2}; {"b": 2, "a": 1}; {"": @I, "ab": @I, "b": 0}`,
	'P': `@Q; @Q@Q; ^@Q@Q$; (?i)@Q; @Q|@Q; (@Q@Q)+@Q; (?:@Q|@Q){2,3}; (?ms)@Q$`,
	'Q': `a; b*; .; \d+; [^a-c]; \s; é; [[:upper:]]; \w{2}; n?; \x{1F600}; \p{Latin}; \Q.\E`,
	'Z': `; "UTC"; "+05:30"; "-00:30"; "23:59"; "-11:00"`,
	'G': `FullYear; Month; DayOfYear; DayOfMonth; Date; DayOfWeek; Hours; Minutes; Seconds; Milliseconds`,
	'C': `<; <=; >; >=`,
	'E': `==; !=`,
	'R': `+; -; *; /`,
	'K': `all; exists; exists_one`,
}

// The variables vI and vS are also those of macros, which therefore hide them.
var operations = map[byte]string{
	'B': `!$B; $B && $B; $B || $B; $B || $B && $B; $A @E $A; dyn($*) @E $*; [$A] @E [$A]; $O @C $O; $N @C $I; $F @C $N;
		dyn($N) @E $U; dyn($*) @C $I; $A in [$A, $A]; dyn($N) in $L; $S in $M; has($M.a); type($*) == type($*);
		$L.@K(vI, $B); $L.@K(vI, vI @C $I); $W.@K(vS, $B); $M.@K(vS, $B); $S.contains($S); $S.startsWith($S);
		$S.endsWith($S); $S.matches(r"@P"); bool($S); dyn($*) || $B; $B && dyn($*)`,
	'I': `-$I; $I @R $I; $I @R $I @R $I; $I % $I; int($N); int($S); int($T); size($S); $Y.size(); size($L); size($M); $L[$I];
		$M[$S]; $M.b; $S.indexOf($S); $S.lastIndexOf($S); ($S + "an").indexOf($S, 2); ("éa" + $S).lastIndexOf($S, 1);
		$T.get@G(@Z); vD.getHours(); vD.getMinutes(); vD.getSeconds(); {1: $I, 2: 0}[dyn($N)]; dyn($*) * $I`,
	'U': `$U @R $U; $U % $U; uint($N); uint($S)`,
	'F': `-$F; $F @R $F; double($N); double($S)`,
	'S': `$S + $S; string($N); string($B); string($Y); string($T); string(@D); $S.charAt($I); $S.substring($I);
		$S.substring($I, $I); $S.lowerAscii(); $S.upperAscii(); $S.trim(); $S.reverse(); $S.replace($S, $S);
		$S.replace($S, $S, $I); $W.join(); $W.join($S); $W[$I]; strings.quote($S); "%s %d%%".format([$N, $N]);
		"%s".format([[$M, $W, $T, $B, null]]); "%.2f %e".format([$N, $N]); "%x %X %o %b".format([$S, $I, $U, $I])`,
	'Y': `$Y + $Y; bytes($S)`,
	'T': `$T + $D; $D + $T; $T - $D; timestamp($I); timestamp($S); timestamp(string($T))`,
	'D': `$D + $D; $D - $D; $T - $T; duration($S); duration(string($I) + "ms")`,
	'L': `[$I, $I]; $L + $L; $L.map(vI, $I); $L.map(vI, vI @R $I); $L.filter(vI, $B); $W.map(vS, $B, $I)`,
	'W': `[$S, $S]; $W + $W; $S.split($S); $S.split($S, $I); $L.map(vI, $S); $W.filter(vS, $B)`,
	'M': `{$S: $I}; {"b": $I, "a": $I}`,
}

const kinds = "BIUFSYTDLWM"

var (
	random *rand.Rand
	hole   = regexp.MustCompile(`[$@][A-Z*]`)
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func oneOf(letters string) byte { return letters[random.Intn(len(letters))] }

func expand(alternatives string, depth int) string {
	all := strings.Split(alternatives, ";")
	chosen := map[byte]byte{'A': oneOf(kinds), 'O': oneOf("BIUFSYTD"), 'N': oneOf("IUF")}
	return hole.ReplaceAllStringFunc(strings.TrimSpace(all[random.Intn(len(all))]), func(h string) string {
		chosen['*'] = oneOf(kinds)
		kind := h[1]
		if k, ok := chosen[kind]; ok {
			kind = k
		}
		if h[0] == '@' {
			return expand(literals[kind], 0)
		}
		return "(" + expression(kind, random.Intn(depth)) + ")"
	})
}

func expression(kind byte, depth int) string {
	switch {
	case depth == 0:
		return expand(fmt.Sprintf("v%c; @%[1]c", kind), 0)
	case random.Intn(8) == 0:
		return expand(fmt.Sprintf("$B ? $%c : $%[1]c; [dyn($%[1]c), 0][0]", kind), depth)
	}
	return expand(operations[kind], depth)
}

// As cel_values prints it.
func show(value ref.Val) string {
	var items []string
	add := func(format string, args ...any) { items = append(items, fmt.Sprintf(format, args...)) }
	switch v := value.(type) {
	case types.Double:
		if !math.IsNaN(float64(v)) {
			add("%016x", math.Float64bits(float64(v)))
		}
	case types.String, types.Bytes:
		add("%x", v.Value())
	case types.Timestamp:
		add("%d %d", v.Unix(), v.Nanosecond())
	case types.Duration:
		t := time.Unix(0, v.Nanoseconds())
		add("%d %d", t.Unix(), t.Nanosecond())
	case traits.Mapper:
		for it := v.Iterator(); it.HasNext() == types.True; {
			key := it.Next()
			add("%s%s", show(key), show(v.Get(key)))
		}
		sort.Strings(items)
	case traits.Lister:
		for it := v.Iterator(); it.HasNext() == types.True; {
			add("%s", show(it.Next()))
		}
	default:
		add("%v", v.Value())
	}
	return value.Type().TypeName() + "(" + strings.Join(items, "") + ")"
}

func evaluate(env *cel.Env, source string, values map[string]any) (ref.Val, error) {
	ast, issues := env.Compile(source)
	value, _, err := must(env.Program(must(ast, issues.Err()))).Eval(values)
	return value, err
}

type writ struct {
	in     *json.Encoder
	out    *bufio.Reader
	counts map[string]int
}

// Expects a value that `accepts` accepts, or an error if that is nil.
func (w *writ) expect(source string, variables map[string]string, standard bool, want any, accepts func(string) bool) {
	request := map[string]any{"expression": source, "variables": variables, "standard": standard}
	must(0, w.in.Encode(request))
	line, err := w.out.ReadString('\n')
	answer := strings.Split(line, "\t")
	switch {
	case accepts != nil && answer[0] == "value" && accepts(answer[1]):
		w.counts["equal values"]++
	case accepts == nil && answer[0] == "error":
		w.counts["errors in both"]++
	default:
		w.counts["differences"]++
		fmt.Printf("FAIL %s\n  with %v\n  expected %v\n  got %s", source, variables, want, must(line, err))
	}
}

func compareExpressions(w *writ, count int) {
	options := []cel.EnvOption{ext.Strings(), cel.CrossTypeNumericComparisons(true)}
	for i, t := range []*cel.Type{cel.BoolType, cel.IntType, cel.UintType, cel.DoubleType, cel.StringType, cel.BytesType,
		cel.TimestampType, cel.DurationType, cel.ListType(cel.IntType), cel.ListType(cel.StringType),
		cel.MapType(cel.StringType, cel.IntType)} {
		options = append(options, cel.Variable("v"+kinds[i:i+1], t))
	}
	env := must(cel.NewEnv(options...))
	for range count {
		source := expression(oneOf(kinds+"BBBBIISSS"), 1+random.Intn(6))
		variables, values := map[string]string{}, map[string]any{}
		for _, kind := range []byte(kinds) {
			if name := "v" + string(kind); strings.Contains(source, name) {
				variables[name] = expand(literals[kind], 0)
				values[name] = must(evaluate(env, variables[name], nil))
			}
		}
		// The checker can give an operation on dyn the wrong one of several result types.
		if _, issues := env.Compile(source); issues.Err() != nil && strings.Contains(source, "dyn(") {
			w.counts["rejected by cel-go's checker"]++
			continue
		}
		value, err := evaluate(env, source, values)
		switch {
		case err == nil:
			w.expect(source, variables, true, show(value), func(got string) bool { return got == show(value) })
		case strings.Contains(err.Error(), "NaN values cannot be ordered"):
			w.counts["orders of NaN"]++
		default:
			w.expect(source, variables, true, err, nil)
		}
	}
}

// Favours carries, and products that end in many zeros.
func randomDecimal() string {
	digits := make([]byte, 1+random.Intn(38))
	alphabet := expand("0123456789; 9; 0001; 05", 0)
	for i := range digits {
		digits[i] = oneOf(alphabet)
	}
	if random.Intn(4) == 0 {
		digits = new(big.Int).Exp(big.NewInt(2+3*random.Int63n(2)), big.NewInt(random.Int63n(55)), nil).Append(nil, 10)
	}
	return fmt.Sprintf("%s%se%d", expand("-;", 0), digits, random.Intn(1+random.Intn(60))-20)
}

func compareDecimals(w *writ, count int) {
	for range count {
		x, y := randomDecimal(), randomDecimal()
		variables := map[string]string{"a": `decimal("` + x + `")`, "b": `decimal("` + y + `")`}
		a, _ := new(big.Rat).SetString(x)
		b, _ := new(big.Rat).SetString(y)
		choice := random.Intn(4)
		source := []string{"a + b", "a - b", "a * b", "decimal(a < b ? -1 : a == b ? 0 : 1)"}[choice]
		want := []*big.Rat{new(big.Rat).Add(a, b), new(big.Rat).Sub(a, b), new(big.Rat).Mul(a, b), big.NewRat(int64(a.Cmp(b)), 1)}[choice]
		accepts := func(got string) bool {
			r, ok := new(big.Rat).SetString(strings.TrimSuffix(strings.TrimPrefix(got, "decimal("), ")"))
			return ok && r.Cmp(want) == 0
		}
		if len(strings.Trim(strings.Replace(want.FloatString(40), ".", "", 1), "-0")) > 38 {
			accepts = nil
		}
		w.expect(source, variables, false, want, accepts)
	}
}

func main() {
	seed, count := flag.Int64("seed", 1, "the random seed"), flag.Int("count", 1000, "cases of each kind")
	flag.Parse()
	random = rand.New(rand.NewSource(*seed))
	command := exec.Command(flag.Arg(0))
	command.Stderr = os.Stderr
	in := must(command.StdinPipe())
	expressions := writ{json.NewEncoder(in), bufio.NewReader(must(command.StdoutPipe())), map[string]int{}}
	decimals := writ{expressions.in, expressions.out, map[string]int{}}
	must(0, command.Start())
	compareExpressions(&expressions, *count)
	compareDecimals(&decimals, *count)
	must(0, in.Close())
	must(0, command.Wait())
	fmt.Println("expressions:", expressions.counts, "decimals:", decimals.counts)
	if expressions.counts["differences"]+decimals.counts["differences"] > 0 {
		os.Exit(1)
	}
}
