using System.Text.Json;

namespace Orleans.Doozer.Benchmarks.Compare;

/// <summary>One measured number, or a failure.</summary>
/// <param name="System">The table's column.</param>
/// <param name="Measure">The table's row, or the step that failed.</param>
/// <param name="Value">The number, in the row's unit.</param>
/// <param name="Failure">The reason why there is no number.</param>
internal sealed record Sample(string System, string Measure, double Value, string? Failure = null)
{
    public override string ToString() => $"{Measure}: {(Failure is null ? MarkdownTable.Number(Value) : $"FAILED: {Failure}")}";
}

/// <summary>The measurements of all rounds.</summary>
internal sealed class Samples
{
    private static readonly JsonSerializerOptions Json = new() { PropertyNamingPolicy = JsonNamingPolicy.CamelCase, WriteIndented = true };
    private readonly List<Sample> _all = [];

    public IReadOnlyList<Sample> All => _all;

    /// <summary>Reads the samples of an earlier run. The result is empty if the file does not exist.</summary>
    /// <exception cref="UsageException">The file is not a sample file.</exception>
    public static Samples Read(string path)
    {
        var samples = new Samples();
        if (File.Exists(path))
        {
            try
            {
                samples._all.AddRange(JsonSerializer.Deserialize<List<Sample>>(File.ReadAllText(path), Json) ?? []);
            }
            catch (JsonException exception)
            {
                throw new UsageException($"{path} holds no samples: {exception.Message}");
            }
        }

        return samples;
    }

    public void Add(Sample sample) => _all.Add(sample);

    /// <summary>Adds and logs the measures that a load program printed as one JSON object.</summary>
    public void AddJson(string system, string results, TextWriter log)
    {
        foreach (var (measure, value) in JsonSerializer.Deserialize<Dictionary<string, double>>(results)!)
        {
            Add(new(system, measure, value));
            log.WriteLine($"{system}: {_all[^1]}");
        }
    }

    public void Write(string path) => File.WriteAllText(path, JsonSerializer.Serialize(_all, Json));

    /// <summary>Returns the values of a measure in ascending order.</summary>
    public double[] Values(string system, string measure) => [.. InOrder(system, measure).Order()];

    /// <summary>Returns the median of a measure, or null if it has no values.</summary>
    public double? Median(string system, string measure) =>
        Values(system, measure) is { Length: > 0 } values ? MedianOf(values) : null;

    /// <summary>Returns the ratio of two systems in each round, or none if a failure left their rounds unpaired.</summary>
    public double[] Ratios(string system, string baseline, string measure)
    {
        var (ours, theirs) = (InOrder(system, measure), InOrder(baseline, measure));
        return ours.Length == theirs.Length ? [.. ours.Zip(theirs, (one, other) => one / other)] : [];
    }

    /// <summary>Returns the median of a non-empty sequence.</summary>
    public static double MedianOf(IEnumerable<double> values)
    {
        double[] sorted = [.. values.Order()];
        return (sorted[(sorted.Length - 1) / 2] + sorted[sorted.Length / 2]) / 2;
    }

    private double[] InOrder(string system, string measure) =>
    [
        .. _all.Where(sample => sample.System == system && sample.Measure == measure && sample.Failure is null)
            .Select(sample => sample.Value),
    ];
}
