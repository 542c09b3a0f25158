using System.Diagnostics.Metrics;

namespace Orleans.Doozer.Gateway.Connections;

/// <summary>The gateway's metrics, under the meter <c>Orleans.Doozer.Gateway</c>.</summary>
internal sealed class GatewayMetrics
{
    public const string MeterName = "Orleans.Doozer.Gateway";
    public const string WalkStepsName = "doozer.gateway.walk.steps";
    public const string ConnectionsName = "doozer.gateway.connections";
    public const string RequestsName = "doozer.gateway.requests";

    public GatewayMetrics(IMeterFactory factory)
    {
        var meter = factory.Create(MeterName);
        Connections = meter.CreateUpDownCounter<int>(ConnectionsName, description: "Number of connected clients.");
        Requests = meter.CreateCounter<long>(RequestsName, description: "Number of requests received.");
        WalkSteps = meter.CreateCounter<long>(WalkStepsName, description: "Number of files visited by walks.");
    }

    public UpDownCounter<int> Connections { get; }

    public Counter<long> Requests { get; }

    public Counter<long> WalkSteps { get; }
}
