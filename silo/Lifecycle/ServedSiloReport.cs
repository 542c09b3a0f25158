using Microsoft.Extensions.Options;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.Operations.Console;
using Orleans.Doozer.Runtime;

namespace Doozer.Silo;

/// <summary>Reports what an operator must know before a copy or a repair on the directory of an embedded silo.</summary>
internal static class ServedSiloReport
{
    // Orleans gives each row the name of its program's entry assembly as the role.
    private const string OwnRole = "doozerd";

    /// <summary>Prints the stores, their limits, and a warning about running silos. This node must have joined.</summary>
    public static void Print(IServiceProvider silo, RegisterNode register)
    {
        var options = silo.GetRequiredService<IOptions<DoozerOptions>>().Value;
        var status = silo.GetRequiredService<IStoreNodes>().Get(options.Stores[0]).Status;
        var disk = status.MaxDiskBytes > 0 ? $" and {ByteSize.Format(status.MaxDiskBytes)} of disk" : "";
        NodeLogging.Report($"stores: {string.Join(", ", options.Stores)}");
        NodeLogging.Report(
            $"limits: {ByteSize.Format(options.MaxValueBytes)} for a value, {ByteSize.Format(status.MaxBytes)} for each store; "
            + $"all stores together may take {ByteSize.Format(status.MaxMemoryBytes)} of memory{disk}");

        // A silo joins only after it has reached every active one, so these rows do not belong to killed silos.
        var running = register.LastKnownState!.Rows.Values
            .Where(row => row.Status == (int)SiloStatus.Active && row.RoleName != OwnRole)
            .Select(row => $"{row.RoleName} at {SiloAddress.FromParsableString(row.Silo).Endpoint}").ToList();
        if (running.Count > 0)
        {
            NodeLogging.Report($"warning: silos of the application are still running: {string.Join(", ", running)}. Their grains "
                + "can write, and reminders and streams that Orleans assigns to this node do not run; stop those silos");
        }
    }
}
