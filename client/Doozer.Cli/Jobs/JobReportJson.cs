using System.Text.Json;
using System.Text.Json.Serialization;
using Orleans.Doozer.Operations.Jobs;

namespace Doozer.Cli.Jobs;

/// <summary>The document that <c>doozer jobs --json</c> prints.</summary>
internal sealed record JobList(IReadOnlyList<JobReport> Jobs);

/// <summary>The source-generated serializer, which Native AOT requires.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true, NewLine = "\n")]
[JsonSerializable(typeof(JobList))]
internal sealed partial class JobReportJson : JsonSerializerContext
{
    internal static string Format(IReadOnlyList<JobReport> jobs) => JsonSerializer.Serialize(new(jobs), Default.JobList) + "\n";

    internal static string Format(JobReport job) => JsonSerializer.Serialize(job, Default.JobReport) + "\n";
}
