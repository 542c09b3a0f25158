namespace Doozer.Cli.Locks;

/// <summary>Identifies a process even after its exit, when another process may receive its PID.</summary>
/// <param name="Id">The PID.</param>
/// <param name="StartTime">The start time, in a unit that depends on the system.</param>
internal sealed record ProcessIdentity(int Id, long StartTime);
