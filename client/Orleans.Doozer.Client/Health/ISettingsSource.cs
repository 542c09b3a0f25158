namespace Orleans.Doozer;

/// <summary>A source of the application's settings, as the health checks see it.</summary>
internal interface ISettingsSource
{
    /// <summary>Gets whether the application was allowed to start first only because its own host carries the calls.</summary>
    bool LoadsAfterHostStart { get; }

    /// <summary>Describes why no settings have arrived yet, from the cluster or a last copy. Returns null if some have.</summary>
    string? DescribeUnloaded();
}
