using System.ComponentModel;
using System.Runtime.InteropServices;

namespace Orleans.Doozer.KeyStore;

/// <summary>The result of a command.</summary>
/// <param name="Error"><see cref="DoozerErrorCode.None"/> when it was applied.</param>
/// <param name="Revision">The revision of the change; when refused, the store's revision.</param>
/// <param name="Duplicate">The request was a retry: this is the original result, and nothing was applied again.</param>
[StructLayout(LayoutKind.Auto)]     // The request table holds 100,000 of these.
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct CommandOutcome(DoozerErrorCode Error, Revision Revision, bool Duplicate)
{
    /// <summary>The store's time at which it was decided, in milliseconds since 1970; 0 for none.</summary>
    public long TimeMs { get; init; }
}
