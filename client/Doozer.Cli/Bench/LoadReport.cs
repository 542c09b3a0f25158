using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Doozer.Cli.Bench;

/// <summary>Formats a result as text or JSON.</summary>
internal static class LoadReport
{
    public static string ToJson(LoadResult result) => JsonSerializer.Serialize(result, LoadResultJson.Default.LoadResult);

    /// <summary>Parses the format of <see cref="ToJson"/>, which other programs may also write.</summary>
    public static LoadResult? FromJson(string text) => JsonSerializer.Deserialize(text, LoadResultJson.Default.LoadResult);

    public static string ToText(LoadResult result)
    {
        var text = new StringBuilder();
        var latency = result.Latency;
        Line(text, $"{result.Workload} over {result.Protocol}, {result.Clients} clients, {result.Connections} connections");
        Line(text, $"  {result.OperationsPerSecond:0} operations/s ({result.Operations} in {result.Seconds:0.0} s)");
        Line(text, $"  ms: p50 {latency.P50:0.00}  p99 {latency.P99:0.00}  p99.9 {latency.P999:0.00}  max {latency.Max:0.00}");
        var errors = result.Errors.Count == 0
            ? "none"
            : string.Join(", ", result.Errors.Select(error => $"{error.Value} {error.Key}"));
        Line(text, $"  errors: {errors}");
        if (result.LastError is { } error)
        {
            Line(text, $"  last error: {error}");
        }

        if (result.LastWatcher is { } last)
        {
            Line(text, $"  until the last watch received it, ms: p50 {last.P50:0.00}  p99 {last.P99:0.00}  max {last.Max:0.00}");
        }

        if (result.Events is { } events)
        {
            Line(text, $"  {events} events, {events / result.Seconds:0} events/s");
        }

        foreach (var process in result.Load is { } load ? result.Servers.Append(load) : result.Servers)
        {
            Append(text, process);
        }

        if (result.OtherCores is { } others)
        {
            Line(text, $"  everything else on this machine: {others:0.00} cores");
        }

        return text.ToString();
    }

    private static void Append(StringBuilder text, ProcessUsage process)
    {
        var (name, id, cores, memoryMb, peakMemoryMb) = process;
        Line(text, $"  {name} ({id}): {cores:0.00} cores, {memoryMb:0} MiB, at most {peakMemoryMb:0} MiB");
    }

    private static void Line(StringBuilder text, FormattableString line) =>
        text.Append(line.ToString(CultureInfo.InvariantCulture)).Append('\n');
}

/// <summary>The source-generated serializer, which Native AOT requires.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true, NewLine = "\n")]
[JsonSerializable(typeof(LoadResult))]
internal sealed partial class LoadResultJson : JsonSerializerContext;
