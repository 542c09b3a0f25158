namespace Orleans.Doozer.Runtime.Access;

/// <summary>The reason why a request is not allowed. Each endpoint translates it into its own protocol.</summary>
/// <param name="Code">The error code.</param>
/// <param name="Detail">The cause, or null if the caller's secret does not allow the request.</param>
internal sealed record Denial(DoozerErrorCode Code, string? Detail)
{
    /// <summary>Released clients compare this text, so it must not change.</summary>
    private const string PermissionDenied = "permission denied";

    /// <summary>Gets whether the cause is a lack of room.</summary>
    public bool IsFull { get; init; }

    /// <summary>Gets the text for the caller.</summary>
    public string Message => Detail is null ? PermissionDenied
        : Code == DoozerErrorCode.AccessDenied ? $"{PermissionDenied}: {Detail}"
        : Detail;

    /// <summary>Creates a denial for a missing permission.</summary>
    public static Denial Forbidden(string? detail = null) => new(DoozerErrorCode.AccessDenied, detail);
}
