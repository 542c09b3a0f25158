namespace Orleans.Doozer.Runtime;

/// <summary>Decides how much of a share of memory one owner may use. All amounts include the request in question.</summary>
internal static class FairShare
{
    /// <summary>
    /// Determines whether an owner uses so little that a full share admits it: 1/32, until such owners exceed the share by 1/4.
    /// </summary>
    public static bool IsGuaranteed(long owned, long total, long limit) => owned <= limit / 32 && total - limit <= limit / 4;

    /// <summary>Determines whether an owner leaves a fifth of the memory that the others do not use.</summary>
    public static bool LeavesRoom(long owned, long total, long limit) => owned / 4 <= limit - total;
}
