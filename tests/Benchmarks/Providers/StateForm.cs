namespace Orleans.Doozer.Benchmarks.Providers;

/// <summary>How the measured application stores its grain state.</summary>
internal enum StateForm
{
    /// <summary>Each provider's default, with which only Doozer's compresses.</summary>
    Default,
    Plain,
    Compressed,

    /// <summary>Compressed, and then encrypted. Only Doozer's provider can do this.</summary>
    Encrypted,
}
