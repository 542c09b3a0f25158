using Microsoft.Extensions.Logging;

namespace Orleans.Doozer.SystemTests;

/// <summary>The log format of the silos that the drills start.</summary>
internal static class SiloLogging
{
    /// <summary>Logs each entry and its exception on one line, because <see cref="NativeCode"/> checks each line separately.</summary>
    public static ILoggingBuilder AddDrillConsole(this ILoggingBuilder logging) => logging.AddSimpleConsole(console =>
    {
        console.SingleLine = true;
        console.TimestampFormat = "HH:mm:ss.fff ";
    });
}
