namespace Doozer.Cli.Bench;

/// <summary>Produces the result of a measurement, including any machine metrics that the implementation collects.</summary>
internal interface IMeasurementFactory
{
    /// <summary>Starts a measurement.</summary>
    IMeasurement Start();
}

/// <summary>A measurement in progress.</summary>
internal interface IMeasurement
{
    /// <summary>Stops the measurement and returns its result.</summary>
    LoadResult Stop(
        string workload, LoadSettings settings, SessionPool sessions, TimeSpan elapsed, long operations, Recorder recorder);
}

/// <summary>Collects no machine metrics. It suits a load generator that does not share a machine with the servers.</summary>
internal sealed class PlainMetering : IMeasurementFactory, IMeasurement
{
    public IMeasurement Start() => this;

    public LoadResult Stop(
        string workload, LoadSettings settings, SessionPool sessions, TimeSpan elapsed, long operations, Recorder recorder) =>
        LoadResult.Create(workload, settings, sessions, elapsed, operations, recorder);
}
